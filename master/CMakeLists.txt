# The libraries of the reference master. Its core, assay-master-core, uses no socket or clock directly: it receives them through
# the interface in world/world.h.

# The planted bugs. This library is empty unless ASSAY_BUGS is set.
add_library(assay-master-bugs STATIC bugs.c)
target_link_libraries(assay-master-bugs PUBLIC assay-base)

# Directory listings and paths in the form that clients receive.
add_library(assay-master-entries STATIC namespace/entry_list.c namespace/path.c)
target_link_libraries(assay-master-entries PUBLIC assay-operations)
assay_test(master-entry-list namespace/test/entry_list_test.c LINK assay-master-entries test-counted-memory)

# The harness uses the wire protocol, the client and the names of the fences even in a build without the master.
add_subdirectory(rpc)
add_subdirectory(client)
add_library(assay-master-fence-names STATIC shared/fence_names.c)
target_link_libraries(assay-master-fence-names PUBLIC assay-base)
if(NOT ASSAY_HAS_MASTER)
  return()
endif()

add_library(assay-master-limits STATIC limits.c)
target_link_libraries(assay-master-limits PUBLIC assay-base)
assay_test(master-limits server/test/limits_test.c LINK assay-master-limits)

# -- namespace, tables, stores, primary ------------------------------------------------------------------
add_library(assay-master-core STATIC
  audit/primary.c audit/tables.c
  namespace/records.c namespace/batch.c namespace/overlay.c namespace/namespace.c namespace/blocks.c namespace/batches.c
  namespace/mounts.c namespace/read.c namespace/workers.c namespace/retries.c namespace/reclaim.c namespace/audit.c
  tables/memory_store.c tables/rocksdb_store.c tables/rocksdb_open.c tables/rocksdb_write.c tables/rocksdb_snapshot.c
  tables/rocksdb_receive.c tables/row_cache.c tables/row_group.c tables/tables.c tables/scan.c tables/load.c
  tables/write_behind.c
  primary/worker_registry.c primary/primary.c primary/requests.c primary/workers.c primary/reads.c
  primary/loads.c primary/listings.c primary/snapshots.c
  mounts/memory_under_store.c)
target_link_libraries(assay-master-core PUBLIC assay-master-limits assay-master-bugs assay-master-entries ${ROCKSDB_LIBRARY} Threads::Threads)

foreach(name path namespace damage overlay records)
  assay_test(master-${name} namespace/test/${name}_test.c LINK assay-master-core test-counted-memory)
endforeach()
assay_test(master-upkeep namespace/test/upkeep_test.c namespace/test/bounds_test.c namespace/test/cold_work_test.c
  namespace/test/space.c LINK assay-master-core test-counted-memory)
assay_test(master-worker-registry primary/test/worker_registry_test.c LINK assay-master-core test-counted-memory)
assay_test(master-audit audit/test/tables_test.c LINK assay-master-core)
assay_test(master-row-cache tables/test/row_cache_test.c LINK assay-master-core)
assay_test(master-row-cache-work tables/test/row_cache_work_test.c LINK assay-master-core)
assay_test(master-tables-work tables/test/tables_work_test.c LINK assay-master-core)
add_library(master-test-watched-heap OBJECT EXCLUDE_FROM_ALL tables/test/watched_heap.c)
target_link_libraries(master-test-watched-heap PUBLIC assay-master-core)
target_link_options(master-test-watched-heap INTERFACE
  LINKER:--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=aligned_alloc,--wrap=free,--wrap=madvise)
assay_test(master-memory-store tables/test/memory_store_test.c LINK master-test-watched-heap)
assay_test(master-rows tables/test/rows/cache_test.c tables/test/rows/changes_test.c tables/test/rows/tries_test.c
  tables/test/rows/model_test.c tables/test/rows/small_tables.c LINK master-test-watched-heap)
# master_test_watch(NAME FUNCTION...) declares the library master-test-watched-NAME, which intercepts calls to these functions.
function(master_test_watch name)
  add_library(master-test-watched-${name} OBJECT EXCLUDE_FROM_ALL tables/test/rocksdb/watched_${name}.c)
  target_link_libraries(master-test-watched-${name} PUBLIC assay-master-core)
  list(TRANSFORM ARGN PREPEND LINKER:--wrap=)
  target_link_options(master-test-watched-${name} INTERFACE ${ARGN})
endfunction()
master_test_watch(locks pthread_create pthread_join pthread_mutex_init pthread_mutex_destroy pthread_mutex_lock pthread_mutex_unlock
  pthread_cond_init pthread_cond_destroy pthread_cond_signal pthread_cond_broadcast pthread_cond_wait pthread_cond_timedwait
  pthread_condattr_init pthread_condattr_destroy clock_gettime nanosleep pthread_rwlock_init pthread_rwlock_destroy
  pthread_rwlock_rdlock pthread_rwlock_wrlock pthread_rwlock_unlock rocksdb_pinnableslice_value rocksdb_pinnableslice_destroy rocksdb_iter_destroy)
master_test_watch(calls log_write open close opendir mkdir remove fstat fstatat pread pwrite ftruncate fsync sync_file_range posix_fadvise rename link
  rocksdb_open rocksdb_close rocksdb_checkpoint_create rocksdb_sstfilewriter_open rocksdb_ingest_external_file rocksdb_property_int
  rocksdb_property_value)
foreach(name calls edges threads)
  assay_test(master-store-${name} tables/test/rocksdb/store_${name}_test.c tables/test/rocksdb/watched_store.c
    LINK master-test-watched-calls master-test-watched-locks)
endforeach()
assay_test(master-write-behind tables/test/write_behind_test.c LINK assay-master-core)
assay_test(master-store-files tables/test/rocksdb/store_files_test.c LINK master-test-watched-locks)
assay_test(master-store tables/test/store_test.c LINK master-test-watched-locks THREADS)
# This test forks a process that has threads, which the thread sanitizer does not support.
assay_test(master-store-write tables/test/rocksdb/store_write_test.c LINK assay-master-core)
assay_test(master-reception tables/test/rocksdb/reception_test.c LINK master-test-watched-locks THREADS)
assay_test(master-store-faults tables/test/rocksdb/store_faults_test.c tables/test/failing_files.c LINK master-test-watched-locks TIMEOUT 600)
assay_test(master-tables tables/test/tables_test.c tables/test/delayed_reads.c LINK assay-master-core THREADS)
assay_test(master-primary primary/test/primary_test.c primary/test/fake_cluster.c tables/test/delayed_reads.c primary/test/oracle.c LINK assay-master-core assay-check-oracle)
assay_test(master-standby-reads primary/test/standby_reads_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core)
assay_test(master-primary-cases primary/test/primary_cases_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core THREADS)
assay_test(master-primary-workers primary/test/primary_workers_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core THREADS)

assay_test(master-primary-work primary/test/primary_work_test.c primary/test/pipeline_test.c primary/test/listings_test.c
  primary/test/loads_test.c primary/test/leader.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c
  LINK assay-master-core test-counted-memory)
assay_test(master-cold-listing primary/test/cold_listing_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core)
assay_test(master-mounts primary/test/mounts_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core)
assay_test(master-bugs primary/test/bugs_test.c primary/test/requests.c primary/test/fake_cluster.c tables/test/delayed_reads.c LINK assay-master-core assay-master-client)

# Measures the cost of an operation in the core. Run it by hand.
add_executable(master-core-bench primary/test/bench.c)
target_link_libraries(master-core-bench PRIVATE assay-master-core)
set_target_properties(master-core-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

# -- the Raft journal: assay-master-raft is a separate library, so that a program can link another journal --
add_subdirectory(raft)
add_subdirectory(shared)

# -- world on libuv, rpc, server, assay-master -------------------------------------------------------------
# Member addresses in the text form that the command line, the journal and the wire protocol use.
add_library(assay-master-address STATIC world/member_address.c)

add_library(assay-master-world STATIC world/uv_world.c world/uv_disk.c world/uv_peers.c world/uv_incoming.c)
target_link_libraries(assay-master-world PUBLIC assay-master-limits assay-master-address assay-master-tcp Threads::Threads)
# These sources are compiled with each test, because under the thread sanitizer tests use a replacement for Criterion.
add_library(master-test-watched-syncs INTERFACE)
target_sources(master-test-watched-syncs INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/world/test/watched_syncs.c)
target_link_libraries(master-test-watched-syncs INTERFACE assay-base Threads::Threads)
target_link_options(master-test-watched-syncs INTERFACE LINKER:--wrap=fsync,--wrap=fdatasync)
assay_test(master-world world/test/uv_world_test.c tables/test/failing_files.c
  LINK assay-master-world assay-master-raft master-test-watched-syncs THREADS)
# The local directories that can be mounted.
add_library(assay-master-under-roots STATIC mounts/under_roots.c namespace/path.c)
target_link_libraries(assay-master-under-roots PUBLIC assay-base)
add_subdirectory(mounts)
add_library(assay-master-under-store STATIC mounts/uv_under_store.c)
target_link_libraries(assay-master-under-store PUBLIC assay-master-core assay-master-mounts)
assay_test(master-under-store mounts/test/uv_under_store_test.c mounts/test/be_helper.c LINK assay-master-under-store THREADS)
add_subdirectory(http)
add_subdirectory(server)

# -- assay-worker --------------------------------------------------------------------------------------------
add_subdirectory(worker)
