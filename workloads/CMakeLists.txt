add_library(assay-workloads STATIC generator.c mixed.c register.c names.c moves.c
            blocks.c blocks_known.c batches.c process.c session.c numbers.c leases.c tokens.c cold_lock.c events.c
            objects/damage.c objects/files.c objects/lists.c objects/logs.c objects/long_lived.c objects/objects.c objects/posix.c objects/s3.c
            forms.c shapes.c adapter.c response.c child.c availability.c final/tally.c final/catch_up.c final/cold.c final/convergence.c
            final/late_reads.c final/node_reads.c final/plan.c final/read_calls.c final/read_chosen.c final/read_tree.c final/final_read.c
            chosen/choices.c chosen/choosing.c chosen/keys.c)
target_link_libraries(assay-workloads PUBLIC assay-histories assay-systems assay-master-client assay-base PkgConfig::libuv
                      PRIVATE PkgConfig::jansson)

assay_test(workloads-generator test/generator_test.c test/file_system.c LINK assay-workloads assay-check-oracle)
assay_test(workloads-leave-out test/leave_out_test.c LINK assay-workloads)
# This test replaces the master's client library with a fake.
assay_test(workloads-client test/client_test.c test/fake_master_client.c test/file_system.c
           LINK assay-workloads assay-check-oracle PkgConfig::jansson)
assay_test(workloads-child test/child_test.c LINK assay-workloads)
assay_test(workloads-objects test/objects_test.c LINK assay-workloads)
assay_test(workloads-adapter test/adapter_test.c LINK assay-workloads)
assay_test(workloads-availability test/availability_test.c LINK assay-workloads)
assay_test(workloads-choices test/choices_test.c LINK assay-workloads PkgConfig::jansson)
assay_test(workloads-cold test/cold_test.c test/file_system.c LINK assay-workloads assay-check-oracle)
assay_test(workloads-convergence test/convergence_test.c LINK assay-workloads)
assay_test(workloads-late-reads test/late_reads_test.c LINK assay-workloads)
assay_test(workloads-plan test/plan_test.c test/file_system.c LINK assay-workloads assay-check-oracle)
assay_script_test(workloads-final-read COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test/final_read_test.py)
