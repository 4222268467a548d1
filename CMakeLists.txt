cmake_minimum_required(VERSION 3.25)
project(assay VERSION 0.1.0 LANGUAGES C)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Asserts state invariants and stay on in every build type.
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
set(CMAKE_C_FLAGS_DEBUG "-O0 -g3")

option(ASSAY_BUGS "Build the named defects of the bug catalogue into the master (never installed)" OFF)
option(ASSAY_BRANCHES "Count the branches of the master, for assay sim --corpus" OFF)
option(ASSAY_PACKAGE "Build for Debian's packages: hardened, without debug information and paths of this machine" OFF)
option(ASSAY_LTO "Optimise what assay sim runs when assay is linked: gcc's release builds only" ON)
set(ASSAY_SANITIZE "" CACHE STRING "Sanitizers for -fsanitize=, comma-separated")

add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes
                    -Werror -fno-strict-aliasing -fno-omit-frame-pointer
                    -Wno-missing-field-initializers) # what a table's row leaves out is 0, and means it
add_compile_definitions(_GNU_SOURCE ASSAY_VERSION="${PROJECT_VERSION}")
if(ASSAY_SANITIZE)
  add_compile_options(-fsanitize=${ASSAY_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ASSAY_SANITIZE})
  if(CMAKE_C_COMPILER_ID STREQUAL Clang) # which counts NULL + 0 among them; gcc does not
    add_compile_options(-fno-sanitize=pointer-overflow)
  endif()
endif()
if(ASSAY_PACKAGE) # as dpkg-buildflags has it with hardening=+all
  set(CMAKE_C_FLAGS_RELEASE -O2)
  add_compile_options(-fstack-protector-strong -D_FORTIFY_SOURCE=2 -Wformat-security -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
  add_link_options(LINKER:-z,relro,-z,now)
endif()
if(NOT CMAKE_C_COMPILER_ID STREQUAL GNU OR NOT CMAKE_BUILD_TYPE STREQUAL Release OR ASSAY_SANITIZE OR ASSAY_BRANCHES)
  set(ASSAY_LTO OFF)
endif()
if(ASSAY_LTO)
  add_link_options(-fno-lto) # but for assay, below: the others take the objects as they were compiled
endif()
set(defective .)
if(ASSAY_BUGS)
  add_compile_definitions(ASSAY_BUGS)
  # Defects that are more than a condition are patches: the master is built from a copy that has them.
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS master/* zookeeper/*)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/ci/lib/defective-master ${CMAKE_BINARY_DIR}/defects COMMAND_ERROR_IS_FATAL ANY)
  set(defective ${CMAKE_BINARY_DIR}/defects)
  include_directories(${defective})
endif()
include_directories(${CMAKE_SOURCE_DIR})

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
foreach(library libuv jansson libprotobuf-c libxxhash libnl-3.0 libnl-route-3.0 libnftables fuse3 libmicrohttpd libnghttp2 jemalloc openssl zlib libzstd)
  string(MAKE_C_IDENTIFIER ${library} target)
  pkg_check_modules(${target} IMPORTED_TARGET GLOBAL ${library})
  if(NOT ${target}_FOUND)
    message(FATAL_ERROR "${library} is missing: run ci/setup, which installs every package of ci/packages.txt")
  endif()
endforeach()
pkg_check_modules(raft IMPORTED_TARGET GLOBAL raft)
if(NOT raft_FOUND OR raft_VERSION VERSION_LESS 0.22.1)
  message(FATAL_ERROR
    "libraft 0.22.1 or newer is needed, found '${raft_VERSION}': older versions lose committed entries. "
    "Run ci/setup, or: apt-get install -t bookworm-backports libraft-dev")
endif()
find_library(ROCKSDB_LIBRARY rocksdb)
find_program(PROTOC_C protoc-c)
if(NOT ROCKSDB_LIBRARY OR NOT PROTOC_C)
  message(FATAL_ERROR "librocksdb-dev or protobuf-c-compiler is missing: run ci/setup")
endif()

enable_testing()
find_library(CRITERION_LIBRARY criterion)
if(NOT CRITERION_LIBRARY)
  message(FATAL_ERROR "libcriterion-dev is missing: run ci/setup")
endif()

add_library(test-late-failures OBJECT EXCLUDE_FROM_ALL base/test/late_failures.c)

# Under the thread sanitizer Criterion does not run: the tests of code that has threads are built with a stand-in, the
# others not at all, and ASSAY_TSAN runs them and checks the reports.
if(ASSAY_SANITIZE MATCHES thread)
  set(ASSAY_TSAN ${CMAKE_SOURCE_DIR}/ci/tsan/check)
endif()

# assay_test(NAME SOURCE... LINK library... [TIMEOUT seconds] [THREADS]): a Criterion program, run by ctest as NAME. Where
# ASSAY_TESTS_ALONE is set, tests look at the clock, or at what processes do meanwhile, and nothing runs beside them.
function(assay_test name)
  cmake_parse_arguments(arg "THREADS" "TIMEOUT" "LINK" ${ARGN})
  if(ASSAY_TSAN AND NOT arg_THREADS)
    return()
  endif()
  add_executable(test-${name} ${arg_UNPARSED_ARGUMENTS})
  if(ASSAY_TSAN)
    target_sources(test-${name} PRIVATE ${CMAKE_SOURCE_DIR}/ci/tsan/runner.c)
    target_include_directories(test-${name} BEFORE PRIVATE ${CMAKE_SOURCE_DIR}/ci/tsan)
    target_link_libraries(test-${name} PRIVATE ${arg_LINK})
  else()
    target_link_libraries(test-${name} PRIVATE test-late-failures ${arg_LINK} ${CRITERION_LIBRARY})
  endif()
  set_target_properties(test-${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  add_test(NAME ${name} COMMAND ${ASSAY_TSAN} $<TARGET_FILE:test-${name}> --jobs 1)
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  if(ASSAY_TSAN)
    math(EXPR arg_TIMEOUT "4 * ${arg_TIMEOUT}")
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT} RUN_SERIAL "${ASSAY_TESTS_ALONE}"
    ENVIRONMENT "ASSAY_BIN=${CMAKE_BINARY_DIR}/bin;ASSAY_SOURCE=${CMAKE_SOURCE_DIR}")
endfunction()

# assay_fuzz(NAME [SOURCE...] LINK library...): the fuzz target test/fuzz/NAME.c. In the preset `fuzz` libFuzzer guides it by
# coverage; in every other one it is a test that runs the inputs that ci/fuzz left beside it.
function(assay_fuzz name)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  if(ASSAY_TSAN)
    return()
  endif()
  add_executable(fuzz-${name} test/fuzz/${name}.c ${arg_UNPARSED_ARGUMENTS} ${CMAKE_SOURCE_DIR}/base/test/fuzz.c)
  target_link_libraries(fuzz-${name} PRIVATE ${arg_LINK})
  set_target_properties(fuzz-${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
  if(ASSAY_SANITIZE MATCHES fuzzer)
    target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
    return()
  endif()
  set(packed ${CMAKE_CURRENT_SOURCE_DIR}/test/fuzz/${name}.tar.zst)
  set(corpus ${CMAKE_BINARY_DIR}/fuzz/corpus/${name})
  add_custom_command(OUTPUT ${corpus}.unpacked DEPENDS ${packed}
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${corpus}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${corpus}
    COMMAND ${CMAKE_COMMAND} -E chdir ${corpus} ${CMAKE_COMMAND} -E tar xf ${packed}
    COMMAND ${CMAKE_COMMAND} -E touch ${corpus}.unpacked)
  target_sources(fuzz-${name} PRIVATE ${CMAKE_SOURCE_DIR}/base/test/replay.c ${corpus}.unpacked)
  file(GLOB broke CONFIGURE_DEPENDS test/fuzz/${name}/*)
  add_test(NAME fuzz-${name} COMMAND fuzz-${name} ${broke} ${corpus})
  set_tests_properties(fuzz-${name} PROPERTIES TIMEOUT 300)
endfunction()

# A library of what protoc makes of FILE.proto. The generated code keeps its own habits, so it is a target without our warnings.
function(assay_protobuf target file)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
  file(MAKE_DIRECTORY ${generated})
  add_custom_command(
    OUTPUT ${generated}/${file}.pb-c.c ${generated}/${file}.pb-c.h
    COMMAND ${PROTOC_C} --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --c_out=${generated} ${file}.proto
    DEPENDS ${file}.proto
    VERBATIM)
  add_library(${target} STATIC ${generated}/${file}.pb-c.c ${generated}/${file}.pb-c.h)
  target_compile_options(${target} PRIVATE -w)
  target_include_directories(${target} SYSTEM PUBLIC ${generated})
  target_link_libraries(${target} PUBLIC PkgConfig::libprotobuf_c)
endfunction()

# Makes a file an array of the program, so that it needs nothing but itself; SOURCES gets the file in C.
function(assay_embed file symbol sources)
  file(READ ${file} content HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," content "${content}")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c
    CONTENT "extern const unsigned char ${symbol}[];\nconst unsigned char ${symbol}[] = {${content}0};\n")
  set(${sources} ${${sources}} ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c PARENT_SCOPE)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
endfunction()

# Install rules run in the order in which they stand: these, before anything is copied, refuse what would end as half of it.
function(assay_install_whole component)
  foreach(file ${ARGN})
    install(CODE "if(NOT EXISTS \"${file}\")
  message(FATAL_ERROR \"Nothing is installed: ${file} is not built yet. Run ci/build release\")
endif()" COMPONENT ${component})
  endforeach()
endfunction()
set(ASSAY_PROGRAMS assay assay-master assay-worker assay-verify)
if(ASSAY_BUGS)
  install(CODE "message(FATAL_ERROR \"this build contains deliberate defects and is never installed: use the preset release\")"
    ALL_COMPONENTS)
endif()
# Manual pages and completion are made by running the programs, in the builds that are for installing; this file is there then.
if(NOT ASSAY_BUGS AND NOT ASSAY_SANITIZE AND NOT ASSAY_BRANCHES)
  set(ASSAY_MANUAL ${CMAKE_BINARY_DIR}/ci/packaging/generated/done)
endif()
foreach(component Unspecified harness master)
  foreach(target ${ASSAY_PROGRAMS} assay-clock)
    assay_install_whole(${component} $<TARGET_FILE:${target}>)
  endforeach()
  assay_install_whole(${component} ${ASSAY_MANUAL})
endforeach()
assay_install_whole(library ${CMAKE_BINARY_DIR}/lib/libassay-check.a)

foreach(folder base operations systems faults histories checker)
  add_subdirectory(${folder})
endforeach()
foreach(folder zookeeper master)
  add_subdirectory(${defective}/${folder} ${folder})
endforeach()
add_subdirectory(simulator)
add_subdirectory(simulator/guide)
set(ASSAY_TESTS_ALONE TRUE)
foreach(folder workloads nemesis harness)
  add_subdirectory(${folder})
endforeach()

# A simulation spends its time in thousands of small functions of these libraries, none of which stands out. To clear or copy
# a few hundred bytes, libc is faster than the `rep` instructions that gcc would take.
if(ASSAY_LTO)
  foreach(library base master-core master-entries master-raft master-raft-formats master-client master-messages master-rpc
                  master-rpc-generated simulator simulator-world)
    target_compile_options(assay-${library} PRIVATE -O3 -fomit-frame-pointer -flto -ffat-lto-objects -fno-plt
                           $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-mstringop-strategy=libcall>)
  endforeach()
  get_target_property(options assay LINK_OPTIONS)
  list(TRANSFORM options REPLACE -fno-lto -flto=auto)
  set_target_properties(assay PROPERTIES LINK_OPTIONS "${options};-fno-plt")
endif()

add_test(NAME refuses-old-libraft COMMAND ${CMAKE_SOURCE_DIR}/ci/refuses-old-libraft)

# The scripts of ci/: the same in every build.
if(NOT ASSAY_SANITIZE)
  add_subdirectory(ci)
endif()

# All that is installed, without the tests.
add_custom_target(programs DEPENDS ${ASSAY_PROGRAMS} assay-clock assay-check-library)
add_subdirectory(ci/packaging)

# The deliberate defects stay where they belong.
if(NOT ASSAY_BUGS)
  add_test(NAME release-holds-no-bugs
    COMMAND ${CMAKE_SOURCE_DIR}/ci/no-bugs $<TARGET_FILE:assay-master> $<TARGET_FILE:assay>)
endif()
