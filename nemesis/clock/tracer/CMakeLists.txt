# The replacement vDSO runs without a loader or a C library, whatever the build type.
add_library(assay-vdso MODULE vdso.c)
target_compile_options(assay-vdso PRIVATE -O2 -g0 -fno-sanitize=all -fno-stack-protector -fno-asynchronous-unwind-tables)
target_link_options(assay-vdso PRIVATE -nostdlib -fno-sanitize=all -s
  "SHELL:-T \"${CMAKE_CURRENT_SOURCE_DIR}/vdso.lds\"" LINKER:--hash-style=both,--build-id=none,-soname,linux-vdso.so.1,-z,defs,-z,norelro)
set_target_properties(assay-vdso PROPERTIES LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/vdso.lds)

set(image ${CMAKE_CURRENT_BINARY_DIR}/vdso_image.c)
add_custom_command(OUTPUT ${image} DEPENDS assay-vdso embed.cmake
  COMMAND ${CMAKE_COMMAND} -DFILE=$<TARGET_FILE:assay-vdso> -DOUT=${image} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake VERBATIM)

# clock_tracer_start() expects it in lib/assay, next to bin.
add_executable(assay-clock-tracer main.c exec.c filter.c interruptions.c readers.c rings.c timers.c tracee.c transfers.c waits.c
  ../program.c ../skew.c ../timed_call.c ${image})
target_link_libraries(assay-clock-tracer PRIVATE assay-base ${CMAKE_DL_LIBS})
set_target_properties(assay-clock-tracer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/assay)
