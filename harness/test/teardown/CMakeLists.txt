# These programs can leave processes that SIGKILL does not end, so they run only in a virtual machine.
add_executable(assay-stuck-mount stuck_mount.c)
target_link_libraries(assay-stuck-mount PRIVATE PkgConfig::fuse3 Threads::Threads)
add_executable(assay-busy-disk busy_disk.c)
target_link_libraries(assay-busy-disk PRIVATE assay-nemesis)
set_target_properties(assay-stuck-mount assay-busy-disk PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
assay_script_test(teardown COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/teardown_test.sh LABELS e2e TIMEOUT 1400)
