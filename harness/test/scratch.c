#include "harness/test/scratch.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/test/scratch_directory.h"
#include "harness/common/document.h"

char *scratch;

static void must(bool good, const char *what) {
  if (good)
    return;
  perror(what);
  abort();
}

void scratch_make(void) {
  scratch = scratch_directory_make();
}

void scratch_remove(void) {
  scratch_directory_remove(scratch);
  scratch = NULL;
}

char *scratch_path(const char *name) {
  return name[0] == '/' ? xstrdup(name) : path_join(scratch, name);
}

void scratch_write(const char *name, const char *text) {
  char *path = scratch_path(name), *parent = xstrdup(path);
  *strrchr(parent, '/') = '\0';
  must(directory_make(parent, NULL) == 0 && file_replace(path, text, strlen(text), NULL) == 0, path);
  free(parent);
  free(path);
}

void scratch_write_json(const char *directory, const char *name, json_t *document) {
  must(document_write_in(directory, name, document, NULL) == 0, name);
  json_decref(document);
}

char *scratch_read(const char *name) {
  char *path = scratch_path(name);
  struct bytes text = {0};
  file_read(path, &text, NULL);
  bytes_append_u8(&text, 0);
  free(path);
  return (char *)text.data;
}

bool scratch_has(const char *name) {
  char *path = scratch_path(name);
  const bool found = file_exists(path);
  free(path);
  return found;
}
