# The functions that declare tests. Every test goes through assay_script_test(), which gives it its tier from ci/tiers.txt.
enable_testing()

# Reads ci/tiers.txt into ASSAY_TIER_OF_<test>, ASSAY_TENTHS_OF_<test>, ASSAY_ALONE_<test> and ASSAY_EARLY_<test>.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/tiers.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/tiers.txt rows REGEX "^[^#]")
foreach(row ${rows})
  if(NOT row MATCHES "^([^ ]+) +(quick|full|nightly) +(0\\.[1-9]|[1-9]\\.[0-9]|alone)( +early)? *(#.*)?$")
    message(FATAL_ERROR "ci/tiers.txt: '${row}' is not of the form 'TEST quick|full|nightly 0.1..9.9|alone [early]'")
  endif()
  set(ASSAY_TIER_OF_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
  set(ASSAY_EARLY_${CMAKE_MATCH_1} "${CMAKE_MATCH_4}")
  if(CMAKE_MATCH_3 STREQUAL alone)
    set(ASSAY_ALONE_${CMAKE_MATCH_1} TRUE)
  else()
    string(REPLACE . "*10+" tenths ${CMAKE_MATCH_3})
    math(EXPR ASSAY_TENTHS_OF_${CMAKE_MATCH_1} ${tenths})
  endif()
endforeach()

# Criterion does not run under the thread sanitizer. In that build only the tests of code with threads exist. They use a
# stand-in for Criterion, and ASSAY_TSAN runs them and checks the sanitizer's reports.
if(ASSAY_SANITIZE MATCHES thread)
  set(ASSAY_TSAN ${CMAKE_SOURCE_DIR}/ci/tsan/check)
endif()

# assay_script_test(NAME COMMAND word... [TIMEOUT seconds] [LABELS label...]) declares a test that runs any command. Exit code
# 77 means that the test was skipped. The timeout only stops a test that hangs, so it must be three times what the test takes
# on a busy machine. Sanitizers and the debug build triple it again. TIMEOUT applies only in the full and the nightly tier.
function(assay_script_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "COMMAND;LABELS")
  set(tier quick)
  if(DEFINED ASSAY_TIER_OF_${name})
    set(tier ${ASSAY_TIER_OF_${name}})
  endif()
  # A quick test takes at most 20 seconds, and twice that on a busy machine. It ignores TIMEOUT, because callers such as
  # assay_e2e_test() pass one value for tests of all tiers.
  if(tier STREQUAL quick)
    set(arg_TIMEOUT 120)
  elseif(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 900)
  endif()
  set(tenths 5) # CTest counts whole slots, so ci/test gives it ten for each processor.
  if(DEFINED ASSAY_TENTHS_OF_${name})
    set(tenths ${ASSAY_TENTHS_OF_${name}})
  endif()
  # The checker's property tests compute several times as long under a sanitizer or without optimisation.
  if(ASSAY_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL Debug)
    math(EXPR arg_TIMEOUT "3 * ${arg_TIMEOUT}")
  endif()
  if(ASSAY_SANITIZE AND tenths LESS 5)
    math(EXPR tenths "2 * ${tenths}")
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  if(ASSAY_EARLY_${name}) # The tests that take longest start first.
    set_tests_properties(${name} PROPERTIES COST 2)
  elseif(arg_LABELS)
    set_tests_properties(${name} PROPERTIES COST 1)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${tier};${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77 PROCESSORS ${tenths}
    RUN_SERIAL "${ASSAY_ALONE_${name}}" ENVIRONMENT "ASSAY_BIN=${CMAKE_BINARY_DIR}/bin;ASSAY_SOURCE=${CMAKE_SOURCE_DIR}")
endfunction()

# assay_skipped_test(NAME REASON FIX) is a placeholder for tests that this build cannot contain, so ci/test lists them as skipped.
function(assay_skipped_test name reason fix)
  assay_script_test(${name} COMMAND sh -c [[echo "skipped: $0 (to enable: $1)" && exit 77]] ${reason} ${fix})
endfunction()

if(NOT ASSAY_HAS_MASTER)
  assay_skipped_test(reference-master "all tests that need the reference master, because ${ASSAY_NO_MASTER_REASON}"
    ${ASSAY_NO_MASTER_FIX})
endif()

find_library(CRITERION_LIBRARY criterion)
if(CRITERION_LIBRARY)
  add_library(test-late-failures OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/base/test/late_failures.c)
else()
  assay_skipped_test(criterion "all unit tests, because Criterion is not installed" "ci/setup test")
endif()

# assay_test(NAME SOURCE... LINK library... [DEPENDS target...] [TIMEOUT seconds] [THREADS] [APART suite]) declares a Criterion
# program, test-NAME, and the test that runs it. THREADS includes it in the build with the thread sanitizer. APART leaves out a
# suite that needs more than the others; assay_suite_test() declares its test.
function(assay_test name)
  cmake_parse_arguments(arg "THREADS" "TIMEOUT;APART" "LINK;DEPENDS" ${ARGN})
  if(NOT CRITERION_LIBRARY OR (ASSAY_TSAN AND NOT arg_THREADS))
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
  if(ASSAY_SANITIZE MATCHES address) # Without this, Criterion can deadlock when it starts a case.
    target_link_libraries(test-${name} PRIVATE test-fork-allocator)
  endif()
  target_link_libraries(test-${name} PRIVATE test-scratch-directory)
  set_target_properties(test-${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  # Only the oracles of these folders compute for longer than it takes to optimise them.
  if(NOT name MATCHES "^(base|histories|checker|verify|simulator)" AND NOT ASSAY_PACKAGE)
    target_compile_options(test-${name} PRIVATE -O0)
  endif()
  if(arg_DEPENDS)
    add_dependencies(test-${name} ${arg_DEPENDS})
  endif()
  if(arg_APART)
    set(filter --filter "!(${arg_APART})/*")
  endif()
  assay_script_test(${name} COMMAND ${ASSAY_TSAN} $<TARGET_FILE:test-${name}> --jobs 1 ${filter} TIMEOUT "${arg_TIMEOUT}")
endfunction()

# assay_suite_test(NAME PROGRAM SUITE) declares a test that runs one suite of the Criterion program test-PROGRAM.
function(assay_suite_test name program suite)
  if(TARGET test-${program} AND NOT ASSAY_TSAN)
    assay_script_test(${name} COMMAND test-${program} --jobs 1 --filter "${suite}/*")
  endif()
endfunction()

# assay_fuzz(NAME [SOURCE...] LINK library...) declares the fuzz target test/fuzz/NAME.c. The preset `fuzz` links it with
# libFuzzer. In every other preset it is a test that replays the inputs that ci/fuzz has saved.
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
    COMMAND tar -xf ${packed} -C ${corpus} --no-same-owner
    COMMAND ${CMAKE_COMMAND} -E touch ${corpus}.unpacked
    VERBATIM)
  target_sources(fuzz-${name} PRIVATE ${CMAKE_SOURCE_DIR}/base/test/replay.c ${corpus}.unpacked)
  assay_glob(GLOB broke test/fuzz/${name}/*)
  assay_script_test(fuzz-${name} COMMAND fuzz-${name} ${broke} ${corpus})
endfunction()
