# The verifier shares no semantics with the checker or the master: see specification.h.
add_library(assay-verify-core STATIC calls.c etcd.c numbers.c objects.c posix.c precedence.c specification.c tokens.c transactions.c tree.c verify.c)
target_link_libraries(assay-verify-core PUBLIC assay-histories)

add_executable(assay-verify main.c)
target_link_libraries(assay-verify PRIVATE assay-version assay-verify-core PkgConfig::jansson)

foreach(name specification verify)
  assay_test(verify-${name} test/${name}_test.c LINK assay-check-oracle)
endforeach()
assay_test(verify-objects test/objects_test.c LINK assay-verify-core)
assay_fuzz(certificate LINK assay-verify-core)
