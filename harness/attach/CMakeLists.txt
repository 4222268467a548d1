target_sources(assay-harness PRIVATE guard.c)
