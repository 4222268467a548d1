/* history_flags.h: the flags that say how to read a history, shared by all programs that check one. */
#ifndef ASSAY_HISTORIES_HISTORY_FLAGS_H
#define ASSAY_HISTORIES_HISTORY_FLAGS_H

#include "histories/histories.h"

#define HISTORY_FLAGS 17u
#define PROGRAM_FLAGS 2u /* The last of them, which assay-verify and `assay export` do not have */

/* Must be zero-initialised. */
struct history_flags {
  const char *format, *keys, *given_initial, *empty, *consistency, *retention,
      *time_unit; /* The flags' raw values, or NULL */
  const char *model_command, *check_command;
  int64_t model_timeout_ns; /* 0 for the default */
  struct flag_list members, functions, returns, errors;
  /* The parsed values for history_read_as() and check_options; valid after history_flags_take(). */
  struct read_options reading;
  const char *initial;
  struct bytes json, empty_json, member_renames, function_renames,
      error_meanings; /* Storage for the parsed values */
};

/* Writes the HISTORY_FLAGS flag definitions to `flags`; their values go into `history`. */
void history_flags_declare(struct history_flags *history, struct flag *flags);
/* Validates the flags after parsing. Call history_flags_free() even if it returns ERR_BAD_INPUT. */
int history_flags_take(struct history_flags *history, struct error *error);
bool history_flags_any(const struct history_flags *history); /* True if any of the flags was given */
void history_flags_free(struct history_flags *history);

#endif
