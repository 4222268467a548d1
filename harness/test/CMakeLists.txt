add_library(harness-test STATIC scratch.c)
target_link_libraries(harness-test PUBLIC assay-harness test-scratch-directory)
foreach(name analysis live store prune explanation timeline statistics availability report history_page longest_order members_record program stacks
    diagnose bench bench_load bench_report)
  assay_test(harness-${name} ${name}_test.c LINK harness-test)
endforeach()
assay_test(harness-junit ../common/junit/test/escape_test.c LINK assay-harness-common)
assay_test(harness-log-errors ../store/logs/test/errors_test.c LINK harness-test)
assay_test(harness-summary ../report/test/summary_test.c LINK harness-test)
assay_test(harness-verdict ../judge/verdict/test/verdict_test.c ../judge/verdict/test/judgement_test.c LINK harness-test)
assay_test(harness-causes ../judge/verdict/test/causes_test.c LINK harness-test)
assay_test(harness-evidence ../judge/verdict/test/evidence_test.c ../judge/verdict/test/groups_test.c LINK harness-test)
assay_test(harness-situations ../judge/situations/test/situations_test.c ../judge/situations/test/disk_test.c ../judge/situations/test/objects.c
  ${CMAKE_SOURCE_DIR}/workloads/test/file_system.c LINK harness-test assay-check-oracle)
assay_test(harness-replay ../campaign/replay/test/class_test.c ../campaign/replay/test/recurrence_test.c ../campaign/replay/test/fault_search_test.c
  LINK harness-test)
assay_test(harness-search ../campaign/search/test/findings_test.c ../campaign/search/test/strategy_test.c ../campaign/search/test/rounds_test.c
  ../campaign/jobs/test/capacity_test.c ../campaign/jobs/test/folder_test.c LINK harness-test)
assay_test(harness-system-copy ../store/test/copy_test.c LINK harness-test)
assay_test(harness-recovery ../run/runner/test/recovery_test.c ../run/runner/test/rejoin_test.c
  ../run/runner/test/recovery_limit_test.c ../run/runner/test/service_test.c LINK harness-test)
assay_test(harness-recheck ../check/test/recheck_test.c LINK harness-test assay-check-oracle)
assay_test(harness-losses losses_test.c LINK harness-test assay-check-oracle)
foreach(name query site)
  assay_test(harness-serve-${name} serve/${name}_test.c LINK harness-test)
endforeach()

# assay_e2e_test(NAME) declares e2e-NAME, which runs e2e/NAME_test.sh. These tests run the commands as a user would, with real
# processes and real faults.
function(assay_e2e_test name)
  assay_script_test(e2e-${name} COMMAND ${ASSAY_TSAN} ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${name}_test.sh LABELS e2e TIMEOUT 900)
endfunction()
foreach(name system client_queries etcd power foreign recorders own_model own_check invariants anomalies clients seeds junit_check formats released_flags released_histories released_systems released_runs)
  assay_e2e_test(${name})
endforeach()
assay_e2e_test(help)
assay_e2e_test(trust)
assay_e2e_test(gaps)
assay_e2e_test(templates)
assay_e2e_test(assertions)
assay_e2e_test(own_api)
assay_e2e_test(own_api_campaign)
assay_e2e_test(log)
assay_e2e_test(clock_programs)
assay_e2e_test(deadlines)
assay_e2e_test(slow_recovery)
assay_e2e_test(tokens)
assay_e2e_test(disk_limits)
assay_e2e_test(long_faults)
assay_e2e_test(slow_digest)
assay_e2e_test(environment)
assay_e2e_test(nodes)
assay_e2e_test(failover)
assay_e2e_test(fetch)
assay_e2e_test(sync_warning)
assay_e2e_test(disk_effects)
assay_e2e_test(released_searches)
assay_e2e_test(released_series)
assay_e2e_test(released_models)
assay_e2e_test(released_targets)
assay_e2e_test(untrusted_run)
assay_e2e_test(confirm)
assay_e2e_test(judge)
assay_e2e_test(felt)
foreach(part crashes recovery)
  assay_script_test(e2e-defects-${part} COMMAND ${ASSAY_TSAN} ${CMAKE_CURRENT_SOURCE_DIR}/e2e/defects_test.sh ${part} LABELS e2e)
endforeach()
assay_e2e_test(images)
assay_e2e_test(real_images)
assay_script_test(e2e-compose COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/../cli/system/compose/test/compose_test.py LABELS e2e)
assay_e2e_test(crash_points)
assay_e2e_test(crash_point_search)
assay_script_test(e2e-secrets COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/../store/privacy/test/secrets_test.py LABELS e2e)
assay_e2e_test(machine_space)
assay_e2e_test(leads)
assay_e2e_test(asked)
assay_e2e_test(search)
assay_e2e_test(parallel)
assay_e2e_test(search_live)
assay_e2e_test(fast_time)
assay_e2e_test(rounds)
assay_e2e_test(bug_report)
if(NOT ASSAY_SANITIZE) # The test links the installed library without a sanitizer's runtime.
  assay_e2e_test(released_header)
endif()
if(NOT ASSAY_SANITIZE) # A sanitizer needs more address space than the test allows.
  assay_e2e_test(budgets)
  assay_e2e_test(check_memory)
endif()

if(NOT ASSAY_SANITIZE) # The calibration measures verdicts, which are the same in every build.
  add_subdirectory(calibration)
  add_subdirectory(teardown)
endif()

# ---- The tests below need the reference master ----
if(NOT ASSAY_HAS_MASTER)
  return()
endif()

foreach(name settings sim)
  assay_test(harness-${name} ${name}_test.c LINK harness-test)
endforeach()

foreach(name input escaping report sim guided run availability online tls reads interrupt diagnostics pack store damage host cluster admin files
    restore http manual_faults membership mount hung_mount nemesis_membership schedule stopping killed full_disk memory disk_space disk ssh ssh_membership
    snapshot doctor doctor_ssh junit_sim bench bench_peers shared_journal data data_faults small_limits consistency transactions
    released released_sim released_master released_cluster released_shared_journal released_bench released_replay released_violations)
  assay_e2e_test(${name})
endforeach()
if(ASSAY_BUGS)
  foreach(name violation sim_bugs guided_bugs)
    assay_e2e_test(${name})
  endforeach()
endif()
assay_script_test(e2e-files-shared_journal LABELS e2e
  COMMAND ${CMAKE_SOURCE_DIR}/master/zookeeper/test/with_zookeeper.sh ${ASSAY_TSAN} ${CMAKE_CURRENT_SOURCE_DIR}/e2e/files_test.sh)
if(NOT ASSAY_TSAN) # The thread sanitizer does not see jansson's reference counts.
  assay_script_test(e2e-serve COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/serve/http_test.py LABELS e2e)
endif()

# Measures the longest time without a response, for ci/tools/acceptance failover.
add_executable(assay-gap gap.c)
target_link_libraries(assay-gap PRIVATE assay-master-client)
set_target_properties(assay-gap PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

# Runs a master on a disk that fails at one call, for every call in turn.
add_executable(assay-disk-places disk_places.c)
target_link_libraries(assay-disk-places PRIVATE assay-nemesis assay-master-client)
set_target_properties(assay-disk-places PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
assay_script_test(e2e-disk-places COMMAND ${ASSAY_TSAN} $<TARGET_FILE:assay-disk-places> LABELS e2e TIMEOUT 600)

# browser-NAME runs browser/NAME_test.py in a real browser. Debian's Selenium is installed for Debian's Python.
assay_glob(GLOB browser_tests browser/*_test.py)
foreach(file ${browser_tests})
  get_filename_component(name ${file} NAME_WE)
  string(REGEX REPLACE "_test$" "" name ${name})
  assay_script_test(browser-${name} COMMAND /usr/bin/python3 -B ${file} LABELS browser e2e TIMEOUT 600)
endforeach()
