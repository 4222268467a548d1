# assay-simulator: masters, clients, network, disks and clocks in virtual time. The caller supplies the journal's constructor.
add_subdirectory(world)
add_library(assay-simulator STATIC
  shrink.c trace.c sequence.c cluster/cluster.c cluster/membership.c cluster/healing.c cluster/client.c cluster/connection.c cluster/sessions.c cluster/reports.c checks/invariants.c
  cluster/observer.c cluster/journal_calls.c cluster/restore.c
  checks/availability.c checks/rows.c scenarios/requests/backups.c scenarios/requests/mounted.c scenarios/requests/odd.c scenarios/requests/worker.c cluster/storage.c simulation.c
  plan/plan.c plan/plan_check.c plan/limits.c plan/plan_json.c plan/parameter.c plan/environment.c plan/faults.c plan/rot.c
  plan/events.c plan/timing.c plan/focus.c
  scenarios/disasters.c scenarios/last.c scenarios/midway.c scenarios/outage.c scenarios/final_checks.c scenarios/waits.c)
target_link_libraries(assay-simulator PUBLIC assay-master-shared assay-faults assay-simulator-world assay-master-messages assay-workloads assay-check assay-histories
                      PRIVATE PkgConfig::jansson m)

# Tests of the Raft journal in the simulated world.
add_library(simulator-test-replicas STATIC test/replicas.c)
target_link_libraries(simulator-test-replicas PUBLIC assay-simulator-world assay-master-raft)
assay_test(master-raft-journal test/raft_journal_test.c LINK simulator-test-replicas)
assay_test(master-raft-reads test/raft_reads_test.c LINK simulator-test-replicas)
assay_test(master-raft-membership test/membership_test.c LINK simulator-test-replicas)
assay_test(master-raft-wal test/wal_test.c LINK assay-simulator-world assay-master-raft)
assay_test(simulator-determinism test/determinism_test.c LINK simulator-test-replicas)

# Measures the cost of a simulated event. Run it by hand.
add_executable(world-bench EXCLUDE_FROM_ALL test/world_bench.c)
target_link_libraries(world-bench PRIVATE simulator-test-replicas assay-simulator)
set_target_properties(world-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

assay_test(simulator-trace test/trace_test.c LINK assay-simulator)
assay_test(simulator-plan test/plan_test.c LINK assay-simulator)
# This test replaces the cluster's masters with fakes.
assay_test(simulator-client test/client_test.c cluster/client.c cluster/connection.c LINK assay-simulator-world assay-master-messages assay-master-client)
assay_test(simulator-invariants test/invariants_test.c LINK assay-simulator)
assay_test(simulator-rows test/rows_test.c LINK assay-simulator)
assay_test(simulator-simulation test/simulation_test.c test/lying_journal.c
           LINK assay-simulator assay-master-raft)
assay_test(simulator-injected_errors test/injected_errors_test.c LINK assay-simulator assay-master-raft)
assay_test(simulator-midway test/midway_test.c LINK assay-simulator assay-master-raft)
assay_test(simulator-reach test/reach_test.c LINK assay-simulator assay-master-raft)
# This test inserts a wrapper that falsifies responses between the cluster and the real primary.
assay_test(simulator-answers test/answers_test.c cluster/cluster.c scenarios/requests/backups.c LINK assay-simulator assay-master-raft)
if(TARGET test-simulator-answers)
  target_compile_definitions(test-simulator-answers PRIVATE
    primary_new=lying_new primary_submit=lying_submit primary_checkpoint=lying_checkpoint)
endif()
assay_test(simulator-availability test/availability_test.c test/lying_journal.c LINK assay-simulator assay-master-raft)
assay_test(simulator-faults test/faults_test.c LINK assay-simulator)
assay_test(simulator-shrink test/shrink_test.c LINK assay-simulator assay-master-raft)
assay_test(simulator-corpus test/corpus_test.c LINK assay-simulator assay-master-raft)
assay_fuzz(plan LINK assay-simulator)

# The simulator on a Raft library with known bugs.
assay_test(simulator-shared test/shared_test.c LINK assay-simulator assay-master-raft TIMEOUT 600)
