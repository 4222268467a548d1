cmake_minimum_required(VERSION 4.4)
project(assay VERSION 1.0.0 LANGUAGES C)

if((CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_C_COMPILER_ID STREQUAL Clang AND CMAKE_C_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "${CMAKE_C_COMPILER} is version ${CMAKE_C_COMPILER_VERSION}, but Assay needs GCC 16 or clang 22: "
                      "name one in CC, or see ci/install-toolchain --help")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Assertions check invariants and are enabled in every build type, so these flags omit -DNDEBUG.
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
set(CMAKE_C_FLAGS_DEBUG "-O0 -g3")

option(ASSAY_BUGS "Build the planted bugs of the bug catalogue into the master (never installed)" OFF)
option(ASSAY_BRANCHES "Instrument the master with branch coverage, for assay sim --corpus" OFF)
option(ASSAY_COVERAGE "Instrument the master with line coverage, for ci/tools/coverage (clang only)" OFF)
option(ASSAY_PACKAGE "Build for the Debian packages: hardened, without debug information or build paths" OFF)
option(ASSAY_ARCHIVE "Build for the relocatable archive: like the packages, and with libraries in lib/assay/libraries" OFF)
option(ASSAY_LTO "Use link-time optimisation for the simulator and the parser in assay (gcc release builds only)" ON)
set(ASSAY_MASTER AUTO CACHE STRING "Build the reference master and the simulator: ON, OFF, or AUTO (if their libraries are installed)")
set(ASSAY_SANITIZE "" CACHE STRING "Sanitizers for -fsanitize=, comma-separated")

add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes
                    -Werror -pipe -fno-strict-aliasing -fno-omit-frame-pointer
                    -Wno-missing-field-initializers) # tables rely on omitted fields being zero
list(PREPEND CMAKE_C_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/ci/lib/compile)
add_compile_definitions(_GNU_SOURCE ASSAY_VERSION="${PROJECT_VERSION}")
if(ASSAY_SANITIZE)
  add_compile_options(-fsanitize=${ASSAY_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ASSAY_SANITIZE})
  if(CMAKE_C_COMPILER_ID STREQUAL Clang) # Unlike gcc, clang reports NULL + 0 as a pointer overflow.
    add_compile_options(-fno-sanitize=pointer-overflow)
  endif()
endif()
if(ASSAY_PACKAGE OR ASSAY_ARCHIVE) # These are the flags of dpkg-buildflags with hardening=+all.
  set(CMAKE_C_FLAGS_RELEASE -O2)
  add_compile_options(-fstack-protector-strong -D_FORTIFY_SOURCE=2 -Wformat-security -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
  add_link_options(LINKER:-z,relro,-z,now)
endif()
if(ASSAY_COVERAGE) # The counters are a mapping of the profile file, so they survive a kill.
  set(in_master "$<BOOL:$<FILTER:$<TARGET_PROPERTY:NAME>,INCLUDE,^assay-(master|worker|zookeeper)>>")
  foreach(option -fprofile-instr-generate -fcoverage-mapping -fprofile-update=atomic "SHELL:-mllvm -runtime-counter-relocation")
    add_compile_options("$<${in_master}:${option}>")
  endforeach()
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-fprofile-instr-generate>)
endif()
if(NOT CMAKE_C_COMPILER_ID STREQUAL GNU OR NOT CMAKE_BUILD_TYPE STREQUAL Release OR ASSAY_SANITIZE OR ASSAY_BRANCHES)
  set(ASSAY_LTO OFF)
endif()
if(ASSAY_LTO)
  add_link_options(-fno-lto) # Only assay is linked with LTO (see below). Other programs use the ordinary object code.
endif()

# Calls file(GLOB) or file(GLOB_RECURSE) below the current directory, whose own path must not be taken for a pattern.
function(assay_glob mode result pattern)
  string(REGEX REPLACE "[][*?]" "[\\0]" directory "${CMAKE_CURRENT_SOURCE_DIR}")
  file(${mode} files CONFIGURE_DEPENDS "${directory}/${pattern}")
  set(${result} "${files}" PARENT_SCOPE)
endfunction()

set(defective .)
if(ASSAY_BUGS)
  add_compile_definitions(ASSAY_BUGS)
  # Bugs that need more than a run-time condition are patches, so the master is built from a patched copy of its source.
  assay_glob(GLOB_RECURSE sources master/*)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/ci/lib/defective-master ${CMAKE_BINARY_DIR}/defects COMMAND_ERROR_IS_FATAL ANY)
  set(defective ${CMAKE_BINARY_DIR}/defects)
  # Only the headers that differ are taken from the copy: a path is part of the preprocessed source, which ccache compares.
  # The directory is named after their list, because Ninja would not notice that a new header hides an old one.
  file(STRINGS ${defective}/patched.txt headers REGEX "\\.h$")
  string(MD5 digest "${headers}")
  foreach(header ${headers})
    configure_file(${defective}/${header} ${defective}/${digest}/${header} COPYONLY)
  endforeach()
  include_directories(${defective}/${digest})
endif()
include_directories(${CMAKE_SOURCE_DIR})

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
foreach(library libuv jansson libprotobuf-c libxxhash libnl-3.0 libnl-route-3.0 libnftables fuse3 libmicrohttpd libnghttp2 openssl zlib libzstd
    libcurl expat)
  string(MAKE_C_IDENTIFIER ${library} target)
  pkg_check_modules(${target} IMPORTED_TARGET GLOBAL ${library})
  if(NOT ${target}_FOUND)
    message(FATAL_ERROR "${library} is missing: run ci/setup, which installs every package of ci/packages/base.txt")
  endif()
endforeach()
find_program(PROTOC_C protoc-c)
if(NOT PROTOC_C)
  message(FATAL_ERROR "protobuf-c-compiler is missing: run ci/setup")
endif()
include(master/dependencies.cmake)
include(ci/testing.cmake)

# Builds a library from the code that protoc generates for FILE.proto. Warnings are disabled for the generated code.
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

# Embeds a file in the program as the NUL-terminated array SYMBOL, and appends the generated C file to the list SOURCES.
function(assay_embed file symbol sources)
  cmake_path(ABSOLUTE_PATH file)
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c @ONLY CONTENT [[
const unsigned char @symbol@[] = {
#embed "@file@" suffix(,)
  0};
]])
  set(${sources} ${${sources}} ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c PARENT_SCOPE)
endfunction()

# Makes the installation fail if one of the files is not built. Install rules run in declaration order, so these checks run before
# anything is copied and prevent a partial installation.
function(assay_install_whole component)
  foreach(file ${ARGN})
    install(CODE "if(NOT EXISTS \"${file}\")
  message(FATAL_ERROR \"Nothing is installed: ${file} is not built yet. Run ci/build release\")
endif()" COMPONENT ${component})
  endforeach()
endfunction()
set(ASSAY_PROGRAMS assay assay-verify assay-s3 assay-posix)
if(ASSAY_HAS_MASTER)
  list(APPEND ASSAY_PROGRAMS assay-master assay-worker)
else()
  # The harness must not run programs that an earlier configuration left behind.
  file(REMOVE ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/assay-master ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/assay-worker)
endif()
set(ASSAY_CLOCK_PARTS assay-clock)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  list(APPEND ASSAY_CLOCK_PARTS assay-clock-tracer)
endif()
if(ASSAY_BUGS)
  install(CODE "message(FATAL_ERROR \"this build contains planted bugs and is never installed: use the preset release\")"
    ALL_COMPONENTS)
endif()
# Builds that can be installed generate manual pages and shell completion by running the programs. ASSAY_MANUAL is the stamp file.
if(NOT ASSAY_BUGS AND NOT ASSAY_SANITIZE AND NOT ASSAY_BRANCHES AND NOT ASSAY_COVERAGE)
  set(ASSAY_MANUAL ${CMAKE_BINARY_DIR}/ci/packaging/generated/done)
endif()
foreach(component Unspecified harness master)
  foreach(target ${ASSAY_PROGRAMS} ${ASSAY_CLOCK_PARTS})
    assay_install_whole(${component} $<TARGET_FILE:${target}>)
  endforeach()
  assay_install_whole(${component} ${ASSAY_MANUAL})
endforeach()
assay_install_whole(library ${CMAKE_BINARY_DIR}/lib/libassay-check.a)

foreach(folder base base/formats base/operations systems nemesis/schedule histories checker)
  block()
    if(ASSAY_SANITIZE MATCHES address AND folder MATCHES "^(base|histories|checker)") # Their property tests compute for minutes.
      set(CMAKE_C_FLAGS_DEBUG "-O1 -g1")
    endif()
    add_subdirectory(${folder})
  endblock()
endforeach()
foreach(folder master/zookeeper master)
  add_subdirectory(${defective}/${folder} ${folder})
endforeach()
if(ASSAY_HAS_MASTER)
  add_subdirectory(simulator)
  add_subdirectory(simulator/guide)
endif()
foreach(folder workloads nemesis harness)
  add_subdirectory(${folder})
endforeach()

# Simulating and parsing spend their time in many small functions of these libraries and have no hot spot, so LTO helps. For
# clearing or copying a few hundred bytes, libc is faster than the `rep` instructions that gcc would emit.
if(ASSAY_LTO AND ASSAY_HAS_MASTER)
  foreach(library base master-limits master-core master-entries master-raft master-raft-formats master-client master-messages master-rpc
                  master-rpc-generated simulator simulator-world histories operations)
    target_compile_options(assay-${library} PRIVATE -O3 -fomit-frame-pointer -flto -ffat-lto-objects -fno-plt
                           $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-mstringop-strategy=libcall>)
  endforeach()
endif()
if(ASSAY_LTO AND ASSAY_HAS_MASTER AND NOT ASSAY_BUGS) # Linking would take longer than finding the planted bugs.
  get_target_property(options assay LINK_OPTIONS)
  list(TRANSFORM options REPLACE -fno-lto -flto=auto)
  set_target_properties(assay PROPERTIES LINK_OPTIONS "${options};-fno-plt")
endif()

# The tests of the scripts in ci/ do not depend on the build, so sanitizer builds omit them.
if(NOT ASSAY_SANITIZE)
  add_subdirectory(ci)
endif()

# The target `programs` builds everything that is installed, and no tests.
add_custom_target(programs DEPENDS ${ASSAY_PROGRAMS} ${ASSAY_CLOCK_PARTS} assay-check-library)
add_subdirectory(ci/packaging)

# Checks that an ordinary build contains none of the planted bugs.
if(ASSAY_HAS_MASTER AND NOT ASSAY_BUGS)
  assay_script_test(release-holds-no-bugs COMMAND ${CMAKE_SOURCE_DIR}/ci/lib/test/no_bugs_test.sh $<TARGET_FILE:assay-master> $<TARGET_FILE:assay>)
endif()
