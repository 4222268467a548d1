#include "harness/common/words.h"

#include <inttypes.h>

/* Appends a duration in the largest of s, ms and ns that represents it exactly. */
static void add_duration(struct words *words, int64_t duration_ns) {
  if (duration_ns % NS_PER_S == 0)
    words_add(words, "%" PRId64 "s", duration_ns / NS_PER_S);
  else if (duration_ns % NS_PER_MS == 0)
    words_add(words, "%" PRId64 "ms", duration_ns / NS_PER_MS);
  else
    words_add(words, "%" PRId64 "ns", duration_ns);
}

static void add_list(struct words *words, const char *name, const struct flag_list *list) {
  for (size_t i = 0; i < list->count; i++) {
    words_add(words, "--%s", name);
    words_add(words, "%s", list->items[i]);
  }
}

bool flag_is_default(const struct flag *flag, const void *object, const void *defaults) {
  const void *usual = (const char *)defaults + ((const char *)flag->target - (const char *)object);
  const char *text = flag->kind == FLAG_STRING ? *(const char *const *)flag->target : NULL;
  const struct flag_list *list = flag->target, *usual_list = usual;
  switch (flag->kind) {
  case FLAG_BOOL:
    return *(const bool *)flag->target == *(const bool *)usual;
  case FLAG_STRING:
    return !text || (*(const char *const *)usual && strcmp(text, *(const char *const *)usual) == 0);
  case FLAG_LIST:
    return list->count == usual_list->count &&
           memcmp((const void *)list->items, (const void *)usual_list->items,
                  list->count * sizeof *list->items) == 0;
  default:
    return memcmp(flag->target, usual, sizeof(int64_t)) == 0;
  }
}

void words_add_flags(struct words *words, const struct flag *flags, size_t count, const void *object,
                     const void *usual) {
  for (const struct flag *flag = flags; flag < flags + count; flag++) {
    if (flag_is_default(flag, object, usual))
      continue;
    if (flag->kind == FLAG_LIST) {
      add_list(words, flag->name, flag->target);
      continue;
    }
    words_add(words, "--%s%s", flag->name,
              flag->kind == FLAG_BOOL && !*(const bool *)flag->target ? "=false" : "");
    if (flag->kind == FLAG_STRING)
      words_add(words, "%s", *(const char *const *)flag->target);
    else if (flag->kind == FLAG_DURATION)
      add_duration(words, *(const int64_t *)flag->target);
    else if (flag->kind == FLAG_DOUBLE)
      words_add(words, "%.17g", *(const double *)flag->target);
    else if (flag->kind != FLAG_BOOL)
      words_add(words, "%" PRId64, *(const int64_t *)flag->target);
  }
}
