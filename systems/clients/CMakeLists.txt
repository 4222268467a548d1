# The built-in clients for etcd and ZooKeeper. The benchmark also uses their protocol code.
assay_protobuf(assay-etcd-generated etcd)

add_library(assay-system-clients STATIC builtin.c etcd.c etcd_calls.c etcd_watches.c grpc.c zookeeper.c zookeeper_calls.c)
target_link_libraries(assay-system-clients PUBLIC assay-base assay-zookeeper PkgConfig::libnghttp2
  PRIVATE assay-etcd-generated assay-histories assay-master-tcp)
assay_test(system-clients-grpc test/grpc_test.c LINK assay-system-clients assay-etcd-generated)
assay_test(system-clients-builtin test/builtin_test.c LINK assay-system-clients)
add_subdirectory(s3)
add_subdirectory(posix)
