target_sources(assay-harness PRIVATE findings.c kinds.c known.c strategy.c pool.c report.c rotation.c search.c summary.c variations.c)
