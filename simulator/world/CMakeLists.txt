# assay-simulator-world: network, disks, stores and clocks on virtual time.
add_library(assay-simulator-world STATIC world.c queue.c clock.c network.c disk.c page_cache.c steps.c durability.c store.c
  archive.c call_errors.c shared_store.c zookeeper.c)
target_link_libraries(assay-simulator-world PUBLIC assay-master-core assay-zookeeper PRIVATE assay-master-raft-formats)
assay_test(simulator-world test/world_test.c LINK assay-simulator-world)
assay_test(simulator-queue test/queue_test.c LINK assay-simulator-world)
assay_test(simulator-disk test/disk_test.c LINK assay-simulator-world)
assay_test(simulator-store test/store_test.c LINK assay-simulator-world)
assay_test(simulator-shared-world test/shared_world_test.c LINK assay-simulator-world)
