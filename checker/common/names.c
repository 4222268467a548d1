#include "checker/common/names.h"

#include <string.h>

#include "base/base.h"

#define PATH_SIZE_MAX 4096u
#define NAME_SIZE_MAX 255u

static bool is_name(const char *name, size_t size) {
  const bool dots = (size == 1 && name[0] == '.') || (size == 2 && name[0] == '.' && name[1] == '.');
  return size > 0 && size <= NAME_SIZE_MAX && !dots && !memchr(name, 0, size);
}

struct path_names names_of(struct text path) {
  const bool begins_well = path.data && path.size > 0 && path.size <= PATH_SIZE_MAX && path.data[0] == '/';
  if (!begins_well)
    return (struct path_names){0};
  const char *end = path.data + path.size;
  /* `at` points to the slash before the next name. The root has no names, so it starts at the end. */
  return (struct path_names){path.size == 1 ? end : path.data, end, true};
}

bool names_next(struct path_names *names, struct text *name) {
  if (names->at == names->end)
    return false;
  const char *start = names->at + 1, *slash = memchr(start, '/', (size_t)(names->end - start));
  names->at = slash ? slash : names->end;
  *name = text_make(start, (size_t)(names->at - start));
  names->valid = is_name(name->data, name->size);
  return names->valid;
}

bool path_leads_to(struct text above, struct text path) {
  return above.data != NULL && path.data != NULL && above.size <= path.size &&
         memcmp(above.data, path.data, above.size) == 0 &&
         (above.size == path.size || above.size == 1 || path.data[above.size] == '/');
}

bool path_is_below(struct text path, struct text above) {
  return path.size > above.size && path_leads_to(above, path);
}

bool arguments_related(const struct arguments *x, const struct arguments *y) {
  const struct text of_x[] = {x->path, x->destination}, of_y[] = {y->path, y->destination};
  bool found = x->kind == OPERATION_BATCH || y->kind == OPERATION_BATCH;
  for (size_t i = 0; i < ARRAY_SIZE(of_x) && !found; i++)
    for (size_t j = 0; j < ARRAY_SIZE(of_y) && !found; j++)
      found = path_leads_to(of_x[i], of_y[j]) || path_leads_to(of_y[j], of_x[i]);
  return found;
}

bool entries_ascend(const struct list_entry *entries, size_t count) {
  for (size_t i = 1; i < count; i++) {
    const struct text before = entries[i - 1].name, name = entries[i].name;
    if (bytes_order(before.data, before.size, name.data, name.size) >= 0)
      return false;
  }
  return true;
}
