# The tests of the scripts of ci/: the same in every build.
set(tests ${CMAKE_CURRENT_SOURCE_DIR}/lib/test)
set(bin ${CMAKE_BINARY_DIR}/bin)
add_test(NAME ci-nightly COMMAND ${tests}/nightly_test.sh)
add_test(NAME ci-tasks COMMAND ${tests}/tasks_test.sh ${bin})
add_test(NAME ci-slurm COMMAND ${tests}/slurm_test.sh ${bin})
add_test(NAME ci-slurm-lost-node COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/slurm --seeds 300 --parts 9)
set_tests_properties(ci-slurm-lost-node PROPERTIES ENVIRONMENT ASSAY_BIN=${bin})
add_test(NAME ci-scripts COMMAND ${tests}/scripts_test.sh)
add_test(NAME ci-links COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs --links)
add_test(NAME ci-packages COMMAND ${tests}/packages_test.sh ${bin})
add_test(NAME ci-defects-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutate --check --patches ${CMAKE_SOURCE_DIR}/simulator/defects
  ${CMAKE_SOURCE_DIR}/simulator/defects/second ${CMAKE_SOURCE_DIR}/simulator/defects/third
  ${CMAKE_SOURCE_DIR}/simulator/defects/fourth)
add_test(NAME ci-mutate COMMAND /usr/bin/python3 -B -m unittest discover -t . -s mutation -p *_test.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/lib)
# ci/mutate compiles these itself; here they meet our warnings and ci/tidy.
add_library(mutation-parts OBJECT lib/mutation/probe.c lib/mutation/serve.c lib/mutation/switch.c)
target_compile_definitions(mutation-parts PRIVATE STATEMENTS=1)
get_directory_property(names TESTS)
set_tests_properties(${names} PROPERTIES LABELS ci RUN_SERIAL TRUE TIMEOUT 300 SKIP_RETURN_CODE 77)
