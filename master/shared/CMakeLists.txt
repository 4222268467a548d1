# The journal on storage that all masters share. Like the Raft journal, it is a separate library.
add_library(assay-master-shared STATIC journal.c checkpoint.c log_names.c records.c logs.c slots.c)
target_link_libraries(assay-master-shared PUBLIC assay-master-core assay-master-fence-names assay-zookeeper)

# The libuv implementations of the shared store and the ZooKeeper connection.
add_library(assay-master-shared-uv STATIC uv_shared_store.c uv_zookeeper.c shared_options.c)
target_link_libraries(assay-master-shared-uv PUBLIC assay-master-shared assay-master-rpc)

assay_test(master-shared-log-names test/log_names_test.c LINK assay-master-shared)
assay_test(master-shared-store test/uv_shared_store_test.c ../tables/test/failing_files.c
  LINK assay-master-shared-uv master-test-watched-syncs THREADS)
