/* history_flags.h: --format, --model, --keys and --initial: what a recorded history is, for every program
 * that checks one. */
#ifndef ASSAY_HISTORIES_HISTORY_FLAGS_H
#define ASSAY_HISTORIES_HISTORY_FLAGS_H

#include "histories/histories.h"

#define HISTORY_FLAGS 4u

/* Begins as zeros. */
struct history_flags {
  const char *format, *keys, *given_initial; /* as they were given, or NULL */
  /* For history_read_as() and check_options, once history_flags_take() was called. */
  struct read_options reading;
  const char *initial;
  struct bytes json; /* holds `initial` */
};

/* Declares the HISTORY_FLAGS flags at `flags`; they fill `history`. `models` lists for people what --model
 * takes. */
void history_flags_declare(struct history_flags *history, const char *models, struct flag *flags);
/* To be called when the flags were parsed. Returns 0, or EXIT_USAGE when `program` has said on standard error
 * which of them is wrong. In either case history_flags_free() frees what it holds. */
int history_flags_take(struct history_flags *history, const char *program);
bool history_flags_any(const struct history_flags *history); /* whether one was given */
void history_flags_free(struct history_flags *history);

#endif
