# The formats of the Raft log and of the frames. The simulated world decodes them.
add_library(assay-master-raft-formats STATIC bootstrap.c wal_format.c dump/read.c)
target_include_directories(assay-master-raft-formats PRIVATE $<TARGET_PROPERTY:PkgConfig::raft,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(assay-master-raft-formats PUBLIC assay-master-core)

add_library(assay-master-raft STATIC
  apply.c change.c compact.c confirm.c driver.c dump/frame_print.c membership.c peers.c receive.c snapshot_receive.c snapshot_send.c step.c
  wal.c wal_recover.c wal_write.c wire.c ../audit/raft.c)
target_link_libraries(assay-master-raft PUBLIC assay-master-raft-formats PkgConfig::raft)

add_library(master-test-raft-fixture OBJECT EXCLUDE_FROM_ALL test/fixture.c test/fixture_state.c test/fixture_checks.c test/driver/scenarios.c)
# CMake links the files of an object library only into its direct users, so the fixture passes them on.
target_link_libraries(master-test-raft-fixture PUBLIC assay-master-raft test-counted-memory INTERFACE $<TARGET_OBJECTS:test-counted-memory>)
foreach(name follower leader work shutdown log wire)
  assay_test(master-raft-${name} test/${name}_test.c LINK master-test-raft-fixture)
endforeach()
assay_test(master-raft-driver test/driver/changes_test.c test/driver/compact_test.c test/driver/entries_test.c test/driver/peers_test.c
  test/driver/reads_test.c test/driver/roles_test.c test/driver/snapshots_test.c LINK master-test-raft-fixture)
assay_test(master-raft-start test/start_test.c test/log/written_log.c LINK master-test-raft-fixture)
assay_test(master-raft-segments test/log/cut_test.c test/log/format_test.c test/log/model_test.c test/log/model.c
  test/log/recovery_test.c test/log/written_log.c LINK master-test-raft-fixture)
assay_fuzz(frame LINK assay-master-raft)
