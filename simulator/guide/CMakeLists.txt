# assay-guide: the guided search, which keeps a corpus of plans and mutates them (docs/master/simulate.md).
add_library(assay-branches STATIC branches.c)
add_library(assay-guide STATIC guide.c corpus.c kept.c states.c vary.c)
target_link_libraries(assay-guide PUBLIC assay-simulator PRIVATE assay-branches m)

if(ASSAY_BRANCHES)
  foreach(target assay-master-core assay-master-raft assay-master-shared assay-master-client)
    target_compile_options(${target} PRIVATE -fsanitize-coverage=trace-pc)
    target_link_libraries(${target} PRIVATE assay-branches)
  endforeach()
endif()

foreach(name vary kept states)
  assay_test(guide-${name} test/${name}_test.c LINK assay-guide assay-master-raft)
endforeach()
