/* program.h: finds out from a running program's ELF file how it reads its clocks. */
#ifndef ASSAY_NEMESIS_CLOCK_PROGRAM_H
#define ASSAY_NEMESIS_CLOCK_PROGRAM_H

#include <stdbool.h>
#include <sys/types.h>

struct program {
  bool is_native;   /* It is a readable 64-bit program. */
  bool uses_glibc;  /* It is linked dynamically with glibc, and is not a Go program. */
  bool uses_ptrace; /* It traces others, or itself, as LeakSanitizer does. */
};
struct program program_inspect(pid_t tid);

#endif
