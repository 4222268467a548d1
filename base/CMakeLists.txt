add_library(assay-base STATIC error.c log.c random.c time.c bytes.c codes.c pages.c file.c flags.c machine.c manual/help.c manual/manual.c printable.c disk_space.c process/reap.c process/sockets.c process/spawn.c process/status.c
  process/panics.c containers/hash_table.c containers/heap.c containers/region.c containers/sorted.c containers/ddmin.c containers/words.c
  secrets/arguments.c secrets/recognise.c secrets/secrets.c secrets/shape.c secrets/usages.c)
target_link_libraries(assay-base PUBLIC PkgConfig::libxxhash m)

# The version is a separate library, so that a new commit relinks the programs but not every test.
add_custom_target(assay-commit BYPRODUCTS ${CMAKE_CURRENT_BINARY_DIR}/commit.h
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUT=${CMAKE_CURRENT_BINARY_DIR}/commit.h
    -P ${CMAKE_CURRENT_SOURCE_DIR}/version.cmake
  VERBATIM)
add_library(assay-version STATIC version.c)
add_dependencies(assay-version assay-commit)
target_include_directories(assay-version PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

# Helpers for the tests of all folders.
add_library(test-scratch-directory STATIC EXCLUDE_FROM_ALL test/scratch_directory.c)
target_link_libraries(test-scratch-directory PUBLIC assay-base)
add_library(test-counted-memory OBJECT EXCLUDE_FROM_ALL test/counted_memory.c)
target_link_options(test-counted-memory INTERFACE LINKER:--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup,--wrap=free)
if(CRITERION_LIBRARY)
  # Its malloc() runs before the sanitizer has started, so it must not be instrumented. It must also end in a tail call, which
  # needs -O2: the leak check recognises the dynamic linker's blocks by the caller of malloc().
  add_library(test-fork-allocator OBJECT EXCLUDE_FROM_ALL test/fork_allocator.c)
  target_compile_options(test-fork-allocator PRIVATE -fno-sanitize=all -O2)
endif()

foreach(name bytes pages random flags help file log machine printable disk_space sorted hash_table heap ddmin reap spawn secrets time)
  assay_test(base-${name} test/${name}_test.c LINK assay-base)
endforeach()
assay_test(base-sockets process/test/sockets_test.c LINK assay-base)
assay_test(base-panics process/test/panics_test.c LINK assay-base)
if(ASSAY_SANITIZE MATCHES address)
  assay_test(base-fork_allocator test/fork_allocator_test.c)
endif()
