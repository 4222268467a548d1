target_sources(assay-check PRIVATE cases.c census.c choices.c cycles.c example.c graph.c lists.c registers.c shape.c
  transactions.c warnings.c words.c writers.c)

assay_test(checker-isolation test/isolation_test.c test/database.c test/orders.c LINK assay-check assay-verify-core)
assay_test(checker-transactions test/transactions_test.c LINK assay-check assay-verify-core)
assay_test(checker-snapshots test/snapshots_test.c LINK assay-check assay-verify-core)
assay_test(checker-transaction-names test/names_test.c test/database.c LINK assay-check)
