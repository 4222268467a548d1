/* rot.c: simulates bit rot in a node's log. */
#include "simulator/plan/faults.h"

/* Bytes to skip after the last nonzero byte when corrupting unused space, since a frame may end with
 * zeros. */
#define CLEAR 256

struct segment_file {
  const char *name;
  struct bytes *content;
  size_t end; /* offset after the last nonzero byte */
};

/* Lists up to `most` nonempty log segments in name order, and returns their number. */
static size_t list_segments(struct sim_world *world, size_t node, struct segment_file *files, size_t most) {
  size_t count = 0;
  const char *name;
  for (size_t i = 0; (name = sim_file_name(world, node, i)) != NULL && count < most; i++) {
    struct segment_file file = {.name = name, .content = sim_file(world, node, name)};
    for (file.end = file.content->size; file.end > 0 && file.content->data[file.end - 1] == 0;)
      file.end--;
    if (strncmp(name, "log-", 4) != 0 || file.end == 0)
      continue;
    size_t to = count++;
    for (; to > 0 && strcmp(files[to - 1].name, name) > 0; to--)
      files[to] = files[to - 1];
    files[to] = file;
  }
  return count;
}

void sim_rot(struct sim_world *world, size_t node, struct random *random) {
  struct segment_file files[256];
  size_t count = list_segments(world, node, files, ARRAY_SIZE(files)), last_frame = 0;
  while (count > 0 && !raft_find_last_write(files[count - 1].name, files[count - 1].content, &last_frame))
    count--;
  if (count == 0)
    return;
  /* Prefer the last segment, in which a node must tell corruption from a torn write. */
  const struct segment_file *last = &files[count - 1];
  const struct segment_file *file = random_chance(random, 0.5) ? last : &files[random_below(random, count)];
  size_t from = 0, to = file == last ? last_frame : file->end;
  if (random_chance(random, 0.25)) {
    from = file->end + CLEAR;
    to = file->content->size;
  }
  if (from >= to)
    return;
  const size_t at = from + (size_t)random_below(random, to - from);
  file->content->data[at] ^= (unsigned char)(1u << random_below(random, 8));
  if (sim_traced(world))
    sim_trace(world, "fault", (int)node, -1, 0, "a bit of %s flips at byte %zu of %zu", file->name, at,
              file->end);
}
