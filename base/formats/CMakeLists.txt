add_library(assay-formats STATIC formats.c upgrade_plan.c upgrade_run.c)
target_link_libraries(assay-formats PUBLIC assay-base PkgConfig::jansson)
assay_test(base-formats test/formats_test.c LINK assay-formats)
