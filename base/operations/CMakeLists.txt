add_library(assay-operations STATIC consistency.c families.c models.c mounts.c request.c retention.c)
target_link_libraries(assay-operations PUBLIC assay-base)
