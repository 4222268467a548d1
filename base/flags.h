/* flags.h: command-line parsing. A program lists its flags once; parsing, validation and --help all use that
 * list.
 *
 * Both `--name value` and `--name=value` are accepted. A boolean is written `--json` or `--json=false`. `--`
 * ends the flags. Flags may appear between positional arguments. -h, -l, -o, -p, -q and -r are short for
 * --help, --long, --output, --parents, --quiet and --recursive in programs that have those flags. */
#ifndef ASSAY_FLAGS_H
#define ASSAY_FLAGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

enum flag_kind {
  FLAG_BOOL,   /* the target is a bool */
  FLAG_INT,    /* the target is an int64_t within [low, high] */
  FLAG_DOUBLE, /* the target is a double within [low, high] */
  FLAG_STRING, /* the target is a const char * that will point into argv */
  /* The target is an int64_t in ns, within [low, high]. Accepts "30s", "250ms", "2m", "1h", "7d", or a bare
   * number of seconds. */
  FLAG_DURATION,
  FLAG_SIZE, /* the target is an int64_t in bytes; accepts "64K", "16M", "2G" (powers of 1024) */
  FLAG_LIST, /* the target is a struct flag_list; the flag may be repeated */
};

#define FLAG_LIST_MAX 64
struct flag_list {
  const char *items[FLAG_LIST_MAX + 1]; /* pointers into argv, NULL-terminated */
  size_t count;
};

struct flag {
  const char *name; /* flag name without the dashes */
  enum flag_kind kind;
  void *target;            /* receives the value; left unchanged if the flag is not given */
  const char *placeholder; /* name of the value in --help; NULL for booleans */
  const char *help;        /* one line of help */
  double low, high;        /* range of a numeric value; both 0 for no limit */
};

/* A section of --help. */
struct flag_group {
  const char *title; /* printed as the heading "flags for TITLE:" */
  const char *names; /* names of its flags in the order of --help, separated by spaces */
};

struct flag_example {
  const char *command, *purpose; /* Both must fit on one line. */
};

/* A flag that -h lists, with a shorter text. */
struct main_flag {
  const char *name, *help;
};

struct flag_set {
  const char *program;    /* command name, such as "assay run" */
  const char *summary;    /* one-line description of the command */
  const char *positional; /* usage of the positional arguments, such as "FILE…"; NULL if there are none */
  const struct flag *flags;
  size_t count;
  const struct flag_group
      /* Sections of --help, ending with a NULL title; may be NULL. Flags that are in no group are listed
       * last, under "flags for the output". */
      *groups;
  const struct flag_example *examples; /* These two lists end with a zeroed entry, and may be NULL. */
  const struct main_flag *main_flags;
};

/* Returns true for --help and -h. */
bool flag_is_help(const char *argument);

/* Returns the flag that has this name or old name, or NULL. The name ends at a '=' or a NUL. */
const struct flag *flags_find(const struct flag *flags, size_t count, const char *name);

/* Parses argv[1…]. On success, moves the positional arguments to argv[1…] in order, stores their number in
 * `*positional_count`, and returns 0. `--help` prints the help and sets *help. On error, returns
 * ERR_BAD_INPUT with a message that names the flag and the expected value, or suggests a similar name for an
 * unknown flag. */
int flags_parse(const struct flag_set *set, int argc, char **argv, int *positional_count, bool *help,
                struct error *error);

/* Sets one flag as if `--name TEXT` had been given, or `--name` alone if `text` is NULL. An error message
 * begins with "--name". */
int flag_assign(const struct flag *flag, const char *text, struct error *error);

/* Finds a suggestion for "did you mean …?". Initialize with {.given = name} and call name_guess_try() for
 * each valid name. `nearest` becomes the closest name that starts with `given` (if that has two letters or
 * more) or is within about one edit per three letters of it, and stays NULL if there is none. */
struct name_guess {
  const char *given, *nearest;
  size_t distance;
};
void name_guess_try(struct name_guess *guess, const char *known);

/* Works like flags_parse(), for use in main(): prints the error or the help itself. Returns the exit code, or
 * -1 if the program should continue. */
int flags_parse_or_exit_code(const struct flag_set *set, int argc, char **argv, int *positional_count);

#endif
