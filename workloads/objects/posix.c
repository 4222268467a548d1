/* posix.c: the workload of the model posix. A working set is one key, whose objects are names in two
 * directories.
 *
 * POSIX lets a listing omit an entry that is replaced while it runs. So a readdir of a name never overlaps a
 * rename onto it: `listings` and `replacements` count such calls until their outcome is known.
 *
 * Linux looks up the names of a rename one after the other, and does nothing if both are one file. That
 * happens if another mount renames the file in between, whatever the file system. So `renames` keeps two
 * renames onto one name apart. */
#include <inttypes.h>
#include <stdio.h>

#include "workloads/final/cold.h"
#include "workloads/objects/objects.h"

/* The last name is for reading_probe(). */
static const char *const names[KEYS_PER_SET + 1] = {"\"a/x\"", "\"a/y\"", "\"b/x\"", "\"b/y\"",
                                                    "\"a/unused\""};

static struct text key_of(const char *top, char *out) {
  const int size = snprintf(out, KEY_CAPACITY, "\"k%s\"", top + strlen("/w"));
  assert(size < KEY_CAPACITY);
  return text_make(out, (size_t)size);
}

static void begin(struct working_set *set) {
  set->last_written = -1; /* Sets are short-lived, so no key is frozen. */
  key_of(set->top, set->keys[0]);
}

struct arguments posix_read(const char *top, int object, struct text function, struct drawn_text *text) {
  return (struct arguments){.kind = OPERATION_CALL,
                            .function = function,
                            .key = key_of(top, text->path),
                            .value = text_of(names[object])};
}

static void make_call(struct draw *draw, enum posix_function function, int object, int target) {
  char *value = draw->text->value;
  if (function == POSIX_RENAME)
    snprintf(value, sizeof draw->text->value, "[%s,%s]", names[object], names[target]);
  else if (function == POSIX_REPLACE || function == POSIX_LINK)
    snprintf(value, sizeof draw->text->value, "[%s,%" PRIu64 "]", names[object], draw_number(draw));
  else
    snprintf(value, sizeof draw->text->value, "%s", names[object]);
  *draw->arguments = (struct arguments){.kind = OPERATION_CALL,
                                        .function = text_of(workload_posix.functions[function].name),
                                        .key = text_of(draw->set->keys[0]),
                                        .value = text_of(value)};
}

/* Half of the cold names that are removed again are directories. The random calls seldom leave one, so a
 * short run could otherwise end without a successful rmdir. */
static bool is_cold_directory(const struct draw *draw, int object) {
  const unsigned needed = 1u << POSIX_MKDIR | 1u << POSIX_RMDIR;
  return object == COLD_REMOVED && draw->set->number % 4 < 2 && !(draw->unsupported & needed);
}

/* The name is unused, so link or create will do on a mount without rename. */
void posix_draw_write(struct draw *draw, int object) {
  enum posix_function function = POSIX_REPLACE;
  while (function < POSIX_CREATE && draw->unsupported >> function & 1)
    function++;
  make_call(draw, is_cold_directory(draw, object) ? POSIX_MKDIR : function, object, object);
}

static bool draw_cold_removal(struct draw *draw, int object) {
  const enum posix_function function = is_cold_directory(draw, object) ? POSIX_RMDIR : POSIX_UNLINK;
  make_call(draw, function, object, object);
  return !(draw->unsupported >> function & 1);
}

static void count_open(struct working_set *set, int function, int target, int change) {
  if (function == POSIX_RENAME)
    set->renames[target] += change;

  if (function == POSIX_READDIR)
    set->listings[target] += change;
  else if (function == POSIX_REPLACE || function == POSIX_RENAME)
    set->replacements[target] += change;
}

static void draw_call(struct draw *draw) {
  const unsigned replacing = 1u << POSIX_REPLACE | 1u << POSIX_RENAME;
  const int target = (int)random_below(draw->random, KEYS_PER_SET);
  struct draw allowed = *draw;
  if (draw->set->replacements[target] > 0)
    allowed.unsupported |= 1u << POSIX_READDIR;
  if (draw->set->renames[target] > 0)
    allowed.unsupported |= 1u << POSIX_RENAME;
  if (draw->set->listings[target] > 0)
    allowed.unsupported |= replacing;
  const enum posix_function function = (enum posix_function)(
      draw_function(&allowed, workload_posix.functions, target) - workload_posix.functions);
  int object = target;
  if (function == POSIX_RENAME)
    object = (target + (int)random_between(draw->random, 1, KEYS_PER_SET - 1)) % KEYS_PER_SET;
  make_call(draw, function, object, target);
  draw->note->object = target;
  count_open(draw->set, (int)function, target, 1);
}

static void learn(struct working_set *set, const struct note *note, const struct arguments *arguments,
                  enum outcome outcome, const struct answer *answer) {
  (void)outcome;
  (void)answer;
  count_open(set, workload_function(&workload_posix.workload, arguments->function), note->object, -1);
}

static const struct shape rename_variants[] = {{"rename:within", "rename within a directory"},
                                               {"rename:across", "rename between directories"},
                                               {.phrase = NULL}};

static unsigned rename_variants_of(struct text pair) {
  const bool crosses = memmem(pair.data, pair.size, "a/", 2) && memmem(pair.data, pair.size, "b/", 2);
  return 1u << crosses;
}

const struct object_workload workload_posix = {
    .workload =
        {.description = {"posix",
                         "replace, link, create, mkdir, rename, unlink, rmdir, readfile, lstat and readdir"},
         .operations_per_set = 200,
         .all_clients_write = true,
         .unknowns_per_set = 3,
         .begin = begin,
         .draw = draw_call,
         .learn = learn},
    .overwrites = true,
    .draw_removal = draw_cold_removal,
    .functions = {[POSIX_REPLACE] = {"replace", 14},
                  [POSIX_LINK] = {"link", 7, .is_conditional = true},
                  [POSIX_CREATE] = {"create", 11, .is_conditional = true},
                  [POSIX_MKDIR] = {"mkdir", 4, .is_conditional = true},
                  [POSIX_RENAME] = {"rename", 12, .variants = rename_variants, rename_variants_of},
                  [POSIX_UNLINK] = {"unlink", 14},
                  [POSIX_RMDIR] = {"rmdir", 8},
                  [POSIX_READFILE] = {"readfile", 32},
                  [POSIX_LSTAT] = {"lstat", 15},
                  [POSIX_READDIR] = {"readdir", 13}},
};
