/* arguments.h: splits a command into its words, in the spellings that scripts, programs and logs use:
 *
 *   redis-cli -a 'V'      ["redis-cli", "-a", "V"]      [\"redis-cli\",\"-a\",\"V\"]      [redis-cli, -a, V]
 *
 * The reader starts within a line, so it does not know which quotes are open. */
#ifndef ASSAY_BASE_SECRETS_ARGUMENTS_H
#define ASSAY_BASE_SECRETS_ARGUMENTS_H

#include "base/secrets/scan.h"

struct arguments {
  const struct scan *scan;
  const char *start, *at;
  bool is_list; /* A comma or colon has followed a string, as in code or JSON. */
};

struct argument {
  struct text text; /* Without the quotes around it */
  bool is_quoted;
  bool is_literal; /* False for a variable in code, and for a key or a number in JSON */
};

/* Returns false at the end of the command. `--user=V` is two words. */
bool arguments_next(struct arguments *arguments, struct argument *argument);

/* Returns the value that follows the first `offset` bytes of the argument. It has no double quote or
 * backslash, so JSON stays valid when it is masked. */
struct text argument_value(struct argument argument, size_t offset);

#endif
