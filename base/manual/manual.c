#include "base/manual/manual.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

#define SUFFIX ".md"

static void print_place(FILE *out, const char *page, int size) {
  char *programs = program_directory(), *path = NULL;
  if (programs && asprintf(&path, "%s/../share/doc/assay/%.*s", programs, size, page) > 0) {
    char *found = realpath(path, NULL);
    if (found)
      fprintf(out, "%.*s is %s\n", size, page, found);
    free(found);
    free(path);
  }
  free(programs);
}

void manual_print_places(FILE *out, const char *text) {
  for (const char *end = strstr(text, SUFFIX); end; end = strstr(end, SUFFIX)) {
    const char *page = end;
    while (page > text && !strchr(" \n(", page[-1]))
      page--;
    end += strlen(SUFFIX);
    if (strncmp(page, "docs/", strlen("docs/")) == 0 ||
        strncmp(page, "histories/", strlen("histories/")) == 0)
      print_place(out, page, (int)(end - page));
  }
}

void manual_print_error(const char *program, const char *message) {
  fprintf(stderr, "%s: %s\n", program, message);
  manual_print_places(stderr, message);
}
