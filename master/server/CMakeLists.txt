add_library(assay-master-messages STATIC messages.c)
target_link_libraries(assay-master-messages PUBLIC assay-master-rpc assay-master-core)

add_library(assay-master-server STATIC admin.c backup.c dispatch.c membership.c output.c server.c session.c)
target_link_libraries(assay-master-server PUBLIC assay-master-messages assay-master-rpc-server assay-master-core assay-master-address)

add_executable(assay-master ../main.c ../observe.c ../restore.c ../node_options.c ../descriptors.c ../data_directory.c)
target_link_libraries(assay-master PRIVATE assay-version assay-master-server assay-master-under-store assay-master-http assay-master-raft assay-master-shared-uv assay-master-world stdc++)
# The master allocates and frees millions of rows of all sizes. With the C library's malloc and a full cache, that takes a third
# of the event loop's time, so it uses jemalloc. The sanitizers have their own allocator.
if(NOT ASSAY_SANITIZE)
  target_link_libraries(assay-master PRIVATE PkgConfig::jemalloc)
endif()

if(NOT CRITERION_LIBRARY)
  return()
endif()

# This test replaces the core's primary with a fake.
assay_test(master-server test/server_test.c test/fake_primary.c LINK assay-master-server)

assay_test(master-data-directory test/data_directory_test.c ../data_directory.c ../restore.c ../tables/test/failing_files.c
  LINK assay-master-raft assay-master-world assay-master-messages master-test-watched-syncs)
add_library(master-test-nodes STATIC test/nodes.c test/nodes_client.c)
target_link_libraries(master-test-nodes PUBLIC test-scratch-directory assay-master-client ${CRITERION_LIBRARY})
assay_test(master test/master_test.c LINK master-test-nodes DEPENDS assay-master THREADS APART shared)
assay_test(master-tls-nodes test/tls_test.c ../rpc/test/test_certificates.c LINK master-test-nodes DEPENDS assay-master THREADS)
assay_test(master-overload test/overload_test.c LINK master-test-nodes DEPENDS assay-master)
if(NOT ASSAY_TSAN)
  assay_script_test(master-shared-journal
    COMMAND ${CMAKE_SOURCE_DIR}/master/zookeeper/test/with_zookeeper.sh $<TARGET_FILE:test-master> --jobs 1 --filter "@(promises|shared)/*")
endif()
if(NOT ASSAY_SANITIZE) # A sanitizer's runtime needs extra memory and changes how the process exits.
  assay_test(master-resource_limits test/resource_limits_test.c LINK master-test-nodes DEPENDS assay-master)
  assay_test(master-unread test/unread_test.c LINK master-test-nodes DEPENDS assay-master)
endif()
assay_fuzz(session ../primary/test/fake_cluster.c ../tables/test/delayed_reads.c LINK assay-master-server ${CRITERION_LIBRARY})
