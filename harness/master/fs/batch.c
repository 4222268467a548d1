#include "harness/master/fs/batch.h"

#include <stdio.h>

static int read_all(const char *path, struct bytes *content, struct error *error) {
  if (strcmp(path, "-") != 0)
    return file_read(path, content, error);
  char buffer[1 << 14];
  for (size_t size; (size = fread(buffer, 1, sizeof buffer, stdin)) > 0;)
    bytes_append(content, buffer, size);
  return ferror(stdin) ? error_set_errno(error, ERR_IO, "cannot read standard input") : 0;
}

static bool has_nul(struct text text) {
  return text.size > 0 && memchr(text.data, 0, text.size);
}

static int check_texts(const char *name, const struct arguments *batch, struct error *error) {
  for (size_t i = 0; i < batch->item_count; i++) {
    const struct arguments *item = &batch->items[i];
    if (has_nul(item->path) || has_nul(item->destination) || has_nul(item->value))
      return error_set(error, ERR_BAD_INPUT, "%s:%zu: names and values must not contain NUL (\\u0000)", name,
                       i + 1);
  }
  return 0;
}

int fs_batch_read(const char *path, struct history **batch, struct error *error) {
  struct bytes content = {0};
  const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
  *batch = NULL;
  int status = read_all(path, &content, error);
  if (status == 0)
    status = history_parse_batch(name, (const char *)content.data, content.size, batch, error);
  if (status == 0)
    status = check_texts(name, (*batch)->operations->arguments, error);
  bytes_free(&content);
  return status;
}
