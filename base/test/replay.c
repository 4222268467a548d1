/* replay.c: runs a fuzz target without libFuzzer. Usage: PROGRAM PATH…
 *
 * Runs each file, and each file in each directory, first unchanged and then with a few small deterministic
 * mutations. If an input makes the target fail, it is saved as PROGRAM.broken. ASSAY_FUZZ_ROUNDS sets the
 * number of mutations per input. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/base.h"
#include "base/test/fuzz.h"

struct inputs {
  struct bytes *contents;
  char **paths;
  size_t count;
};

/* The input that the child process is running, in shared memory so that it survives a crash. */
struct replay_progress {
  size_t input, round;
};

static void add_file(struct inputs *inputs, const char *path) {
  struct error error;
  struct bytes content = {0};
  if (file_read(path, &content, &error) != 0) {
    fprintf(stderr, "%s\n", error.message);
    exit(EXIT_HARNESS);
  }
  inputs->contents = xrealloc(inputs->contents, (inputs->count + 1) * sizeof *inputs->contents);
  inputs->paths = xrealloc(inputs->paths, (inputs->count + 1) * sizeof *inputs->paths);
  inputs->contents[inputs->count] = content;
  inputs->paths[inputs->count++] = xstrdup(path);
}

static int is_visible(const struct dirent *entry) {
  return entry->d_name[0] != '.';
}

static void add_path(struct inputs *inputs, const char *path) {
  struct dirent **entries;
  const int count = scandir(path, &entries, is_visible, alphasort);
  if (count < 0)
    add_file(inputs, path);
  for (int i = 0; i < count; i++) {
    char *file = path_join(path, entries[i]->d_name);
    add_file(inputs, file);
    free(file);
    free(entries[i]);
  }
  if (count >= 0)
    free(entries);
}

static void change(struct random *random, struct bytes *text) {
  static const char spice[] = "{}[]()\",:\\#^_;u0nte-.19 \n\t\xC3\xFF";
  const size_t at = random_below(random, text->size);
  size_t cut = 0;
  switch (random_below(random, 4)) {
  case 0:
    text->data[at] = (unsigned char)random_next(random);
    break;
  case 1:
    text->data[at] = (unsigned char)spice[random_below(random, sizeof spice - 1)];
    break;
  case 2:
    cut = 1 + random_below(random, text->size - at) % 20;
    memmove(text->data + at, text->data + at + cut, text->size - at - cut);
    text->size -= cut;
    break;
  default:
    text->size = at;
    break;
  }
}

/* Returns the input for this round, which is unchanged in the first round. The allocation has exactly the
 * input's size, and the caller frees it. */
static unsigned char *make_input(const struct bytes *content, size_t round, size_t *size) {
  struct bytes text = {0};
  struct random random;
  bytes_append(&text, content->data, content->size);
  random_seed(&random, round);
  for (size_t edits = round ? 1 + random_below(&random, 4) : 0; edits > 0 && text.size > 0; edits--)
    change(&random, &text);
  unsigned char *exact = xmalloc(text.size ? text.size : 1);
  if (text.size > 0)
    memcpy(exact, text.data, text.size);
  *size = text.size;
  bytes_free(&text);
  return exact;
}

static void run_all(const struct inputs *inputs, size_t rounds, struct replay_progress *progress) {
  for (progress->input = 0; progress->input < inputs->count; progress->input++)
    for (progress->round = 0; progress->round <= rounds; progress->round++) {
      size_t size;
      unsigned char *input = make_input(&inputs->contents[progress->input], progress->round, &size);
      LLVMFuzzerTestOneInput(input, size);
      free(input);
    }
}

static int keep_broken(const char *program, const struct inputs *inputs,
                       const struct replay_progress *progress) {
  char path[500];
  struct error error;
  size_t size;
  unsigned char *input = make_input(&inputs->contents[progress->input], progress->round, &size);
  snprintf(path, sizeof path, "%s.broken", program);
  fprintf(stderr, "the target failed on %s, mutation %zu: see %s\n", inputs->paths[progress->input],
          progress->round, file_replace(path, input, size, &error) == 0 ? path : error.message);
  free(input);
  return EXIT_FAILURE;
}

int main(int argc, char **argv) {
  const char *asked = getenv("ASSAY_FUZZ_ROUNDS");
  const size_t rounds = asked ? strtoull(asked, NULL, 10) : 4;
  static struct inputs inputs; /* Both processes keep it until they exit, so it is no leak. */
  for (int i = 1; i < argc; i++)
    add_path(&inputs, argv[i]);
  struct replay_progress *progress =
      mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (inputs.count == 0 || progress == MAP_FAILED) {
    fprintf(stderr, "no inputs: specify files or directories\n");
    return EXIT_USAGE;
  }
  const pid_t child = fork();
  if (child == 0) {
    run_all(&inputs, rounds, progress);
    exit(EXIT_SUCCESS);
  }
  int status;
  if (child < 0 || waitpid(child, &status, 0) != child)
    return EXIT_HARNESS;
  if (status != 0)
    return keep_broken(argv[0], &inputs, progress);
  printf("%zu inputs, each with %zu mutations\n", inputs.count, rounds);
  return EXIT_SUCCESS;
}
