/* census.h: finds the values that the lines of a history lack, and the members that the reader does not use.
 *
 * A recorder that calls its values "v" would otherwise write null and read null, which is always
 * linearizable. */
#ifndef ASSAY_HISTORIES_DIALECT_CENSUS_H
#define ASSAY_HISTORIES_DIALECT_CENSUS_H

#include "histories/dialect/fields.h"

/* An invocation or completion that was just added to the history. */
struct census_line {
  const struct operation *operation;
  bool is_invocation;
  bool has_value;  /* True if it has the member "value", even if that is null */
  struct text key; /* Its member "key", or absent */
  uint64_t number; /* Its line in the file */
};

/* A zeroed struct is empty. Line numbers are those of the first such line, or 0. */
struct census {
  struct unused_member *members;
  size_t member_count, member_capacity;
  struct bytes bare_invocations; /* Array of struct bare_invocation */
  uint64_t bare_result_line;     /* A read that completed without "value" */
  /* Arrays of struct text, by operation: null for such a read, and a key that only the completion has */
  struct bytes bare_results, late_keys;
  uint64_t late_key_line; /* An ok with such a key */
  bool is_key_named;      /* Set by the caller if the user gave a member the role key */
  bool has_result;        /* True if some read returned a value other than null */
  bool has_add;
  bool has_null_result; /* True if some read returned an explicit null */
};

void census_add_line(struct census *census, struct history *history, const struct census_line *line);
/* Records an unused member of a line. */
void census_add_member(struct census *census, struct history *history, const struct census_line *line,
                       struct text name, struct text json);

enum omission {
  OMISSION_UNEXPLAINED,
  OMISSION_LIKELY_NULL, /* The file has the form that Assay writes, which may omit null */
  OMISSION_NULL,
};

/* Sets the history's objection and candidates, adds its warnings, and gives operations the keys of their
 * completions. `name` is the file's name. */
void census_conclude(const struct census *census, struct history *history, const char *name,
                     enum omission omission);
void census_free(struct census *census);

#endif
