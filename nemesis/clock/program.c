/* program.c: see program.h. */
#include "nemesis/clock/program.h"

#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"

#define PART_SIZE_MAX (64u << 20)

/* Returns true if a part of the file contains one of the byte strings, in which '|' stands for NUL. */
static bool part_has(int fd, uint64_t offset, uint64_t size, const char *const *wanted) {
  if (size > PART_SIZE_MAX)
    return false;
  char *part = xcalloc(size + 1, 1);
  const ssize_t got = pread(fd, part, size, (off_t)offset);
  for (ssize_t i = 0; i < got; i++)
    if (part[i] == '\0')
      part[i] = '|';
  while (*wanted && !strstr(part, *wanted))
    wanted++;
  free(part);
  return *wanted != NULL;
}

static bool read_entry(int fd, uint64_t table, size_t index, void *entry, size_t size) {
  return pread(fd, entry, size, (off_t)(table + index * size)) == (ssize_t)size;
}

static void inspect(int fd, const Elf64_Ehdr *header, struct program *program) {
  static const char *const glibc[] = {"/ld-linux", NULL},
                           *const go[] = {"|.go.buildinfo|", ".gopclntab|", NULL},
                           *const tracing[] = {"ptrace|", "|__asan_init|", "|__lsan_", "|liblsan.so", NULL};
  Elf64_Phdr segment;
  for (size_t i = 0; i < header->e_phnum && read_entry(fd, header->e_phoff, i, &segment, sizeof segment); i++)
    if (segment.p_type == PT_INTERP)
      program->uses_glibc = part_has(fd, segment.p_offset, segment.p_filesz, glibc);
  Elf64_Shdr section;
  for (size_t i = 0; i < header->e_shnum && read_entry(fd, header->e_shoff, i, &section, sizeof section); i++)
    if (i == header->e_shstrndx && part_has(fd, section.sh_offset, section.sh_size, go))
      program->uses_glibc = false;
    else if (section.sh_type == SHT_STRTAB && (section.sh_flags & SHF_ALLOC)) /* The dynamic symbols */
      program->uses_ptrace = part_has(fd, section.sh_offset, section.sh_size, tracing);
}

struct program program_inspect(pid_t tid) {
  struct program program = {0};
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/exe", (int)tid);
  const int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return program;
  Elf64_Ehdr header;
  program.is_native = read_entry(fd, 0, 0, &header, sizeof header) && header.e_ident[EI_CLASS] == ELFCLASS64;
  if (program.is_native)
    inspect(fd, &header, &program);
  close(fd);
  return program;
}
