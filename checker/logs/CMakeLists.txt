target_sources(assay-check PRIVATE absent.c appends.c example.c index.c logs.c polls.c result.c trims.c)

assay_test(checker-logs-oracle test/oracle_test.c test/sample.c LINK assay-check APART many)
assay_suite_test(checker-logs-many checker-logs-oracle many)
assay_test(checker-logs test/logs_test.c LINK assay-check)
