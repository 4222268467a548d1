#include "base/manual/manual.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

#define SUFFIX ".md"

/* Returns the absolute path of an installed page, which the caller frees, or NULL. */
static char *find_page(const char *page, int size) {
  char *programs = program_directory(), *path = NULL, *found = NULL;
  if (programs && asprintf(&path, "%s/../share/doc/assay/%.*s", programs, size, page) > 0) {
    found = realpath(path, NULL);
    free(path);
  }
  free(programs);
  return found;
}

static void print_place(FILE *out, const char *page, int size) {
  char *found = find_page(page, size);
  if (found)
    fprintf(out, "%.*s is %s\n", size, page, found);
  free(found);
}

void manual_print_folder(FILE *out, const char *text) {
  char *found = strstr(text, "docs/") ? find_page("docs", (int)strlen("docs")) : NULL;
  if (found)
    fprintf(out, "\ndocs/ is %s/\n", found);
  free(found);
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
