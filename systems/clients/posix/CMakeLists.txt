# The built-in client for mounted file systems.
add_executable(assay-posix calls.c contents.c expendable.c main.c root.c)
target_link_libraries(assay-posix PRIVATE assay-version assay-base assay-operations PkgConfig::jansson)
