target_sources(assay-check PRIVATE anomaly.c cell.c nodes.c reads.c survey.c)

assay_test(checker-anomaly test/anomaly_test.c LINK assay-check)
assay_test(checker-flaws test/flaws_test.c test/defective.c LINK assay-check assay-verify-core)
