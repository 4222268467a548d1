# The built-in client for mounted file systems.
add_executable(assay-posix calls.c contents.c expendable.c files.c listings.c locks.c
               main.c nfs.c node_paths.c probe.c root.c)
target_link_libraries(assay-posix PRIVATE assay-version assay-base assay-operations assay-histories)

add_library(posix-defects MODULE test/defects.c)
target_compile_options(posix-defects PRIVATE -fno-sanitize=all)
target_link_options(posix-defects PRIVATE -fno-sanitize=all)
set(run_test env DEFECTS=$<TARGET_FILE:posix-defects> /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test/run_test.py)
assay_script_test(systems-posix-client COMMAND ${run_test} Quick)
assay_script_test(systems-posix-run COMMAND ${run_test} Runs LABELS e2e)
assay_script_test(systems-posix-workloads COMMAND ${run_test} Workloads LABELS e2e)
assay_script_test(systems-posix-network COMMAND ${run_test} NetworkMounts LABELS e2e)
assay_script_test(systems-posix-nodes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test/nodes_test.sh LABELS e2e)
assay_test(systems-posix-nfs test/nfs_test.c nfs.c LINK assay-base)
