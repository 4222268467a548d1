# The calibration suite: docs/internals/testing.md.
add_executable(assay-calibration main.c network.c storage.c durable.c wait.c store.c lists.c quorum.c client.c)
target_link_libraries(assay-calibration PRIVATE assay-base PkgConfig::jansson Threads::Threads)
set_target_properties(assay-calibration PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

set(calibrate ${CMAKE_SOURCE_DIR}/ci/tools/calibrate --keep ${CMAKE_BINARY_DIR}/calibration)
assay_script_test(calibration-driver COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/driver_test.sh)
assay_script_test(calibration COMMAND ${calibrate} --full-tier --seed 1 --jobs 3 LABELS e2e TIMEOUT 900)
assay_script_test(calibration-recorded COMMAND ${calibrate} --recorded --seed 1 --jobs 1)
assay_script_test(calibration-correct COMMAND ${calibrate} --correct --runs 2 LABELS e2e TIMEOUT 1800)
assay_script_test(calibration-busy COMMAND ${calibrate} --correct --busy 8 LABELS e2e TIMEOUT 1800)
assay_script_test(calibration-planted COMMAND ${calibrate} --planted --runs 10 LABELS e2e TIMEOUT 4800)
