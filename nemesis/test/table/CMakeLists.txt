# Checks that every fault takes effect and heals. A family is skipped if none of its faults is available on this machine;
# `ci/faults` requires all of them.
add_executable(assay-fault-table main.c testbed.c partition.c process.c lifecycle.c link.c clock.c disk.c snapshot.c resource.c membership.c zookeeper.c store.c crash_point.c masters.c ../questions.c)
target_link_libraries(assay-fault-table PRIVATE nemesis-test m)
set_target_properties(assay-fault-table PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

# The fault table and all programs that it runs.
add_custom_target(fault-table DEPENDS assay-fault-table assay-echo-node assay-clock ${ASSAY_PROGRAMS})

set(families partition pause kill lifecycle link clock disk snapshot resource membership zookeeper store crash-point upgrade)
if(NOT ASSAY_TSAN)
  foreach(family ${families})
    if(family STREQUAL membership AND NOT ASSAY_HAS_MASTER)
      continue()
    endif()
    assay_script_test(table-${family} COMMAND assay-fault-table --family ${family} LABELS table TIMEOUT 400)
  endforeach()
  list(JOIN families "," families)
  assay_script_test(table-complete COMMAND assay-fault-table --complete ${families} LABELS table)
endif()
