# `assay sim`. This library links no journal, so a program can combine it with any journal implementation.
add_library(assay-harness-sim STATIC sim.c settings.c pool.c debug.c save.c trace.c totals.c parts.c search.c junit_cases.c)
target_link_libraries(assay-harness-sim PUBLIC assay-harness-common assay-guide assay-simulator)

# The simulator must find nothing in the unmodified master.
if(NOT ASSAY_TSAN)
  assay_script_test(sim-healthy COMMAND assay sim --seeds 1..200 --store ${CMAKE_BINARY_DIR}/sim-store)
endif()

# `assay sim` on libraft 0.15 (simulator/canonical), if that has been downloaded. It is a separate program because one program
# cannot link both versions of libraft. It is not installed.
if(NOT TARGET assay-canonical-journal)
  return()
endif()
add_executable(assay-sim-canonical canonical.c)
target_link_libraries(assay-sim-canonical PRIVATE assay-harness-sim assay-canonical-journal)

# Each of these tests reproduces a finding of docs/reference/bugs-found.md.
function(assay_canonical_finds name evidence)
  assay_script_test(canonical-raft-${name}
    COMMAND assay-sim-canonical ${ARGN} --details 0 --store ${CMAKE_BINARY_DIR}/canonical-raft-store/${name})
  set_tests_properties(canonical-raft-${name} PROPERTIES PASS_REGULAR_EXPRESSION "${evidence}")
endfunction()
set(plans ${CMAKE_SOURCE_DIR}/simulator/canonical/test/plans)
assay_canonical_finds(unchecked-answer ": invariant state-machine-safety " --plan ${plans}/unchecked-answer.json)
assay_canonical_finds(full-disk-forever ": liveness " --plan ${plans}/full-disk-forever.json)
assay_canonical_finds(search ": invariant state-machine-safety |: libraft gave up "
  --seeds 1..5000 --nodes 3 --faults network,process --no-check --stop-at-first)
if(NOT ASSAY_SANITIZE) # A sanitizer handles the crash itself, so the process would exit differently.
  assay_canonical_finds(full-disk-crash ": crash " --seeds 1..40 --faults full-disk --no-check)
endif()
