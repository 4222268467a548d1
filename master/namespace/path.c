#include "master/namespace/path.h"

#include <assert.h>
#include <string.h>

#include "base/printable.h"

static const char *name_fault(const unsigned char *name, size_t size) {
  if (size == 0)
    return "it has an empty component: '//', or a trailing '/'";
  if (size > NAME_SIZE_LIMIT)
    return "a name in it is longer than 255 bytes";
  if (name[0] == '.' && (size == 1 || (size == 2 && name[1] == '.')))
    return "'.' and '..' are not allowed as names";
  for (size_t i = 0; i < size;) {
    const size_t step = utf8_length((const char *)name + i, size - i);
    if (step == 0 || name[i] == '\0')
      return step == 0 ? "a name in it is not UTF-8" : "a name in it has a zero byte";
    i += step;
  }
  return NULL;
}

const char *path_fault(struct text path) {
  if (path.size == 0 || path.data[0] != '/')
    return "a path must begin with '/'";
  if (path.size > PATH_SIZE_LIMIT)
    return "it is longer than 4096 bytes";
  if (path.size == 1)
    return NULL;
  const char *at = path.data + 1, *const end = path.data + path.size;
  for (;;) {
    const char *slash = memchr(at, '/', (size_t)(end - at));
    const char *stop = slash ? slash : end;
    const char *fault = name_fault((const unsigned char *)at, (size_t)(size_t)(stop - at));
    if (fault || !slash)
      return fault;
    at = slash + 1;
  }
}

bool path_next(struct text *path, struct text *name) {
  if (path->size <= 1)
    return false;
  assert(path->data[0] == '/');
  const char *at = path->data + 1, *const end = path->data + path->size;
  const char *slash = memchr(at, '/', (size_t)(end - at));
  const char *stop = slash ? slash : end;
  *name = text_make(at, (size_t)(stop - at));
  *path = text_make(stop, (size_t)(end - stop));
  return true;
}

bool path_lies_under(struct text path, struct text ancestor) {
  assert(!path_is_root(ancestor));
  return path.size > ancestor.size && path.data[ancestor.size] == '/' &&
         memcmp(path.data, ancestor.data, ancestor.size) == 0;
}
