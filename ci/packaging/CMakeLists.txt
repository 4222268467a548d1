# The install rules. docs/how-to/install.md describes them for users, and debian/packages.cmake builds packages from them. The programs
# locate each other, lib/assay and share/assay relative to their own path, so the layout below the prefix is fixed.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(maintainer "The Assay authors <maintainers@assay.example>") # a placeholder: Debian's packages must have an address

# assay_install(PART argument…) calls install(argument…) both for a plain `cmake --install` and for `--component PART`.
function(assay_install part kind)
  cmake_parse_arguments(arg "" "" "WITHOUT" ${ARGN})
  set(patterns)
  foreach(pattern ${arg_WITHOUT})
    list(APPEND patterns PATTERN ${pattern} EXCLUDE)
  endforeach()
  install(${kind} ${arg_UNPARSED_ARGUMENTS} ${patterns})
  install(${kind} ${arg_UNPARSED_ARGUMENTS} COMPONENT ${part} EXCLUDE_FROM_ALL ${patterns})
endfunction()

# The archive's programs find its libraries without a variable, which the system under test would inherit. Unlike DT_RUNPATH,
# DT_RPATH also applies to the dependencies of those libraries, and precedes an LD_LIBRARY_PATH that is meant for that system.
# The clock shim is loaded into that system, so it gets no such path and may need only glibc.
if(ASSAY_ARCHIVE)
  set_target_properties(${ASSAY_PROGRAMS} PROPERTIES INSTALL_RPATH $ORIGIN/../lib/assay/libraries)
  set(programs ${ASSAY_PROGRAMS})
  if(TARGET assay-clock-tracer)
    set_target_properties(assay-clock-tracer PROPERTIES INSTALL_RPATH $ORIGIN/libraries)
    list(APPEND programs assay-clock-tracer)
  endif()
  set_property(TARGET ${programs} APPEND PROPERTY LINK_OPTIONS LINKER:--disable-new-dtags)
endif()

assay_install(harness TARGETS ${ASSAY_CLOCK_PARTS} DESTINATION lib/assay)
assay_install(harness DIRECTORY ${CMAKE_SOURCE_DIR}/examples ${CMAKE_SOURCE_DIR}/checker/examples DESTINATION share/assay
  WITHOUT __pycache__ test.sh)
assay_install(harness DIRECTORY ${CMAKE_SOURCE_DIR}/systems DESTINATION share/assay
  WITHOUT *.c *.h CMakeLists.txt test clients images __pycache__)

# The documentation keeps the layout of the source tree, so its links and the paths in messages remain valid.
assay_install(harness DIRECTORY ${CMAKE_SOURCE_DIR}/docs DESTINATION share/doc/assay)
foreach(folder . ci histories vagrant)
  assay_install(harness FILES ${CMAKE_SOURCE_DIR}/${folder}/README.md DESTINATION share/doc/assay/${folder})
endforeach()
assay_install(harness FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/assay)
assay_install(harness DIRECTORY ${CMAKE_SOURCE_DIR}/histories/examples DESTINATION share/doc/assay/histories)

file(READ ${CMAKE_SOURCE_DIR}/LICENSE licence)
string(REGEX MATCH "Copyright \\(c\\) ([^\n]*)\n\n(.*)\n" licence "${licence}")
set(holder ${CMAKE_MATCH_1})
string(REPLACE "\n\n" "\n.\n" licence "${CMAKE_MATCH_2}")
string(REPLACE "\n" "\n " licence "${licence}")
set(credit ${CMAKE_SOURCE_DIR}/harness/report/credit.html)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${credit} ${CMAKE_SOURCE_DIR}/LICENSE)
file(STRINGS ${credit} others REGEX "^(Copyright|[ \t]+[A-Z])")
list(JOIN others "\n " others)
configure_file(debian/copyright.in copyright @ONLY)
assay_install(harness FILES ${CMAKE_CURRENT_BINARY_DIR}/copyright DESTINATION share/doc/assay)

set(services ${ASSAY_PROGRAMS})
list(FILTER services INCLUDE REGEX "master|worker")
foreach(program ${services})
  string(REPLACE "assay-" "Assay's reference file system: a " description ${program})
  configure_file(systemd/unit.service.in ${program}.service @ONLY)
  assay_install(master FILES ${CMAKE_CURRENT_BINARY_DIR}/${program}.service DESTINATION lib/systemd/system)
  assay_install(master FILES systemd/${program}.default DESTINATION share/doc/assay-master/examples)
endforeach()

set(zsh_functions site-functions)
if(ASSAY_PACKAGE)
  set(zsh_functions vendor-completions)
endif()
foreach(program ${ASSAY_PROGRAMS})
  set(part harness)
  if(program MATCHES "master|worker")
    set(part master)
  endif()
  assay_install(${part} TARGETS ${program} DESTINATION bin)
  if(ASSAY_MANUAL)
    assay_install(${part} DIRECTORY ${generated}/${program}/man ${generated}/${program}/bash-completion DESTINATION share)
    assay_install(${part} FILES ${generated}/${program}/zsh/_${program} DESTINATION share/zsh/${zsh_functions})
  endif()
endforeach()

if(NOT ASSAY_MANUAL)
  return()
endif()
find_program(ASSAY_PYTHON python3 HINTS /usr/bin)
if(NOT ASSAY_PYTHON)
  message(FATAL_ERROR "python3 is missing, and is needed to generate the manual pages: run ci/setup")
endif()
add_custom_command(OUTPUT ${ASSAY_MANUAL}
  COMMAND ${ASSAY_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/generate.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${PROJECT_VERSION} ${maintainer}
          ${generated} ${ASSAY_PROGRAMS}
  COMMAND ${CMAKE_COMMAND} -E touch ${ASSAY_MANUAL}
  DEPENDS ${ASSAY_PROGRAMS} generate.py helps.py manual.py values.py completion.py completion.bash.in completion.zsh.in
  VERBATIM)
add_custom_target(assay-manual ALL DEPENDS ${ASSAY_MANUAL})
add_dependencies(programs assay-manual)

if(ASSAY_PACKAGE)
  include(debian/packages.cmake)
  return()
endif()

if(NOT ASSAY_HAS_MASTER)
  return()
endif()
set(tests ${CMAKE_CURRENT_SOURCE_DIR}/test)
set(prefix "${CMAKE_CURRENT_BINARY_DIR}/a prefix")
assay_script_test(packaging-manual COMMAND ${tests}/manual_test.sh ${prefix})
foreach(shell bash zsh)
  assay_script_test(packaging-completion-${shell} COMMAND ${ASSAY_PYTHON} -B ${tests}/completion_test.py ${shell} ${prefix})
endforeach()
get_directory_property(names TESTS)
set_tests_properties(${names} PROPERTIES FIXTURES_REQUIRED installed)
assay_script_test(packaging-install COMMAND ${tests}/install_test.sh ${CMAKE_BINARY_DIR} ${prefix})
set_tests_properties(packaging-install PROPERTIES FIXTURES_SETUP installed)
