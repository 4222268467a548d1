# The tests of the scripts in ci/, which are the same in every build.
set(tests ${CMAKE_CURRENT_SOURCE_DIR}/lib/test)
set(bin ${CMAKE_BINARY_DIR}/bin)
assay_script_test(ci-nightly COMMAND ${tests}/nightly_test.sh LABELS ci)
assay_script_test(ci-nightly-endings COMMAND ${tests}/nightly_endings_test.py LABELS ci)
assay_script_test(ci-scripts COMMAND ${tests}/scripts_test.sh LABELS ci)
assay_script_test(ci-tiers COMMAND ${tests}/tiers_test.sh LABELS ci)
assay_script_test(ci-structure COMMAND ${tests}/structure_test.sh LABELS ci)
assay_script_test(ci-links COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/docs --links LABELS ci)
assay_script_test(ci-master-option COMMAND ${tests}/master_option_test.sh LABELS ci)
assay_script_test(ci-setup COMMAND ${tests}/setup_test.sh LABELS ci)
assay_script_test(ci-quickstart COMMAND ${tests}/quickstart_test.sh LABELS ci)
assay_script_test(ci-slurm-output COMMAND ${tests}/slurm_output_test.sh LABELS ci)
assay_script_test(ci-action COMMAND ${tests}/action_test.py ${bin} LABELS ci)
assay_script_test(ci-coverage COMMAND ${tests}/coverage_test.py LABELS ci)
assay_script_test(ci-workflows COMMAND ${tests}/workflows_test.sh LABELS ci)
assay_script_test(ci-dockerfile COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packaging/test/dockerfile_test.sh LABELS ci TIMEOUT 3600)
assay_script_test(vagrant-up COMMAND ${tests}/vagrant_up_test.sh LABELS ci)
assay_script_test(vagrant-box COMMAND ${CMAKE_SOURCE_DIR}/vagrant/try-box LABELS ci TIMEOUT 700)
if(NOT ASSAY_SANITIZE AND NOT ASSAY_BUGS) # The benchmark measures the search at the speed that users get.
  assay_script_test(search-benchmark LABELS e2e TIMEOUT 5400
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/search-benchmark --jobs 2 --keep ${CMAKE_BINARY_DIR}/search-benchmark)
endif()
if(NOT ASSAY_HAS_MASTER)
  return()
endif()

assay_script_test(ci-build COMMAND ${tests}/build_test.sh LABELS ci)
assay_script_test(ci-docs COMMAND ${tests}/docs_test.sh LABELS ci)
assay_script_test(ci-gate COMMAND ${tests}/gate_test.py LABELS ci)
assay_script_test(ci-tasks COMMAND ${tests}/tasks_test.sh ${bin} LABELS ci)
assay_script_test(ci-slurm COMMAND ${tests}/slurm_test.sh ${bin} LABELS ci)
assay_script_test(ci-slurm-search COMMAND ${tests}/slurm_search_test.sh ${bin} LABELS ci TIMEOUT 1200)
assay_script_test(ci-slurm-lost-node COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/slurm --seeds 300 --parts 9 LABELS ci)
assay_script_test(ci-packages COMMAND ${tests}/packages_test.sh ${bin} LABELS ci)
set(defects ${CMAKE_SOURCE_DIR}/simulator/defects)
assay_script_test(ci-defects-apply LABELS ci
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools/mutate --check --patches ${defects} ${defects}/second ${defects}/third ${defects}/fourth
    ${defects}/reach)
assay_script_test(ci-mutate LABELS ci
  COMMAND env -C ${CMAKE_CURRENT_SOURCE_DIR}/lib /usr/bin/python3 -B -m unittest discover -t . -s mutation -p *_test.py)

# ci/tools/mutate compiles these files itself. This target exposes them to the compiler's warnings and to ci/tidy.
if(CRITERION_LIBRARY)
  add_library(mutation-parts OBJECT lib/mutation/probe.c lib/mutation/serve.c lib/mutation/switch.c)
  target_compile_definitions(mutation-parts PRIVATE STATEMENTS=1)
endif()
