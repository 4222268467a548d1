# The public library: assay/check.h, libassay-check.a and assay-check.pc. `cmake --install BUILD --component library` installs
# only these. The objects are merged into one, which exports only the symbols that the header declares.
include(GNUInstallDirs)
set(library ${CMAKE_BINARY_DIR}/lib/libassay-check.a)
set(object ${CMAKE_BINARY_DIR}/lib/assay-check.o)
add_library(assay-check-interface OBJECT ../library.c)
add_custom_command(OUTPUT ${library}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/lib
  COMMAND ${CMAKE_LINKER} -r -o ${object} $<TARGET_OBJECTS:assay-check-interface> --start-group $<TARGET_FILE:assay-check>
          $<TARGET_FILE:assay-histories> $<TARGET_FILE:assay-operations> $<TARGET_FILE:assay-base> --end-group
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=assay_* --remove-section=*.gnu.lto_* --remove-section=*.gnu.debuglto_*
          ${object}
  COMMAND ${CMAKE_COMMAND} -E rm -f ${library}
  COMMAND ${CMAKE_AR} rcs ${library} ${object}
  DEPENDS assay-check-interface assay-check assay-histories assay-operations assay-base
  COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(assay-check-library ALL DEPENDS ${library})

file(RELATIVE_PATH to_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(assay-check.pc.in ${CMAKE_BINARY_DIR}/lib/assay-check.pc @ONLY)
install(FILES assay/check.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/assay COMPONENT library)
install(FILES ${library} DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library)
install(FILES ${CMAKE_BINARY_DIR}/lib/assay-check.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT library)

assay_test(checker-library ../test/library_test.c $<TARGET_OBJECTS:assay-check-interface> LINK assay-check)

# Builds with planted bugs or sanitizers are not meant to be installed, so they omit this test.
if(NOT ASSAY_BUGS AND NOT ASSAY_SANITIZE)
  assay_script_test(checker-installed
    COMMAND ${CMAKE_COMMAND} -E env CC=${CMAKE_C_COMPILER} ${CMAKE_SOURCE_DIR}/checker/examples/test.sh ${CMAKE_BINARY_DIR})
endif()
