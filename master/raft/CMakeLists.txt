add_library(assay-master-raft STATIC
  apply.c beginning.c change.c compact.c confirm.c driver.c frame_print.c membership.c peers.c receive.c snapshot_receive.c snapshot_send.c step.c
  wal.c wal_format.c wal_recover.c wal_write.c wire.c)
target_link_libraries(assay-master-raft PUBLIC assay-master-core PkgConfig::raft)

assay_test(master-raft-wire test/wire_test.c LINK assay-master-raft)
foreach(name follower leader start)
  assay_test(master-raft-${name} test/${name}_test.c test/lone_node.c LINK assay-master-raft)
endforeach()
assay_fuzz(frame LINK assay-master-raft)
