/* files.c: the workloads that change and lock the files of a mount. A key is the path of a file, such as
 * "k7-0-3/append-1", and the file's name tells the client how to use it. */
#include <stdio.h>

#include "workloads/objects/objects.h"

/* A file never gets both kinds of lock, because systems differ in whether they conflict. */
#define FILES_PER_LOCK (KEYS_PER_SET / 2)

static const struct object_workload workloads[MOUNT_WORKLOADS];

static struct text key_of(const struct object_workload *workload, const char *top, int object,
                          char out[KEY_CAPACITY]) {
  const char *use = mount_workloads[workload - workloads].name;
  if (workload == &workloads[MOUNT_LOCK])
    use = object < FILES_PER_LOCK ? "fcntl" : "flock";
  const int size = snprintf(out, KEY_CAPACITY, "\"k%s/%s-%d\"", top + strlen("/w"), use, object);
  assert(size < KEY_CAPACITY);
  return text_make(out, (size_t)size);
}

void files_begin(enum mount_workload workload, struct working_set *set) {
  set->last_written = -1;
  for (int object = 0; object < KEYS_PER_SET; object++)
    key_of(&workloads[workload], set->top, object, set->keys[object]);
}

static void draw_file_lock(struct draw *draw) {
  const int first = draw->unsupported & PART_FCNTL ? FILES_PER_LOCK : 0,
            end = draw->unsupported & PART_FLOCK ? FILES_PER_LOCK : KEYS_PER_SET;
  assert(first < end);
  draw_lock_of(draw, (int)random_between(draw->random, first, end - 1));
}

static const struct shape lock_variants[] = {
    {"acquire:fcntl", "fcntl lock", .need = SHAPE_NEEDS_OK, .is_conditional = true, .omitted_by = PART_FCNTL},
    {"acquire:flock", "flock lock", .need = SHAPE_NEEDS_OK, .is_conditional = true, .omitted_by = PART_FLOCK},
    {.phrase = NULL}};
static const struct shape unlock_variants[] = {
    {"release:fcntl", "fcntl unlock", .need = SHAPE_NEEDS_OK, .omitted_by = PART_FCNTL},
    {"release:flock", "flock unlock", .need = SHAPE_NEEDS_OK, .omitted_by = PART_FLOCK},
    {.phrase = NULL}};

static unsigned variants_of_key(struct text key) {
  return 1u << mount_uses_flock(key);
}

/* A file gets about 50 writes. One of unknown outcome may damage it, so a few of those end the set. */
#define CONTENTS(model, write)                                                                               \
  .workload = {.description = {model, write " and read"},                                                    \
               .operations_per_set = 400,                                                                    \
               .unknowns_per_set = 3,                                                                        \
               .all_clients_write = true,                                                                    \
               .draw = objects_draw_call,                                                                    \
               .learn = learn_call},                                                                         \
  .key_of = key_of, .functions = {{write, 50, NEW_VALUE}, {"read", 50, NOTHING}}

static const struct object_workload workloads[MOUNT_WORKLOADS] = {
    [MOUNT_LOCK] = {.workload = {.description = {"lock", "acquire and release"},
                                 .unknowns_per_set = 8,
                                 .all_clients_write = true,
                                 .draw = draw_file_lock},
                    .key_of = key_of,
                    .functions = {{"acquire", .variants = lock_variants, variants_of_key},
                                  {"release", .variants = unlock_variants, variants_of_key}}},
    [MOUNT_APPEND] = {CONTENTS("set", "add")},
    [MOUNT_OVERWRITE] = {CONTENTS("register", "write"), .overwrites = true},
    [MOUNT_UNLOCKED_APPEND] = {CONTENTS("set", "add")},
};

const struct workload *workload_of_mounts(enum mount_workload workload) {
  assert(workload < MOUNT_WORKLOADS);
  return workload == MOUNT_POSIX ? &workload_posix.workload : &workloads[workload].workload;
}

int mounts_leave_out(enum mount_workload workload, const char *name, unsigned *unsupported,
                     struct error *error) {
  const unsigned parts = mount_parts_named(name), reads = 1u << POSIX_READFILE | 1u << POSIX_LSTAT;
  if (parts == 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "--leave-out: unknown function '%s'; the model posix has %s; a mount also has " MOUNT_PART_NAMES,
        shortened(shown(name), 60), workload_posix.workload.description.summary);
  if (workload == MOUNT_POSIX || parts >= PART_FCNTL)
    *unsupported |= parts;
  /* The final read cannot use readdir, which is not possible at every moment. */
  if (mount_workload_can_run(workload, *unsupported) && (reads & ~*unsupported))
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "--leave-out %s: the workload %s cannot run with what remains; keep %s", name,
                   mount_workloads[workload].name, name);
}
