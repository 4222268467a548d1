# `assay sim`.
add_library(assay-harness-sim STATIC sim.c settings.c pool.c debug.c save.c trace.c totals.c parts.c search.c junit_cases.c)
target_link_libraries(assay-harness-sim PUBLIC assay-harness-common assay-guide assay-simulator assay-master-raft)

# The simulator must find nothing in the unmodified master.
if(NOT ASSAY_TSAN)
  assay_script_test(sim-healthy COMMAND assay sim --seeds 1..200 --store ${CMAKE_BINARY_DIR}/sim-store)
endif()
