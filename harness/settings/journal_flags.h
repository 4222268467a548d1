/* journal_flags.h: the flags, shared by several commands, that select the masters' journal. */
#ifndef ASSAY_HARNESS_SETTINGS_JOURNAL_FLAGS_H
#define ASSAY_HARNESS_SETTINGS_JOURNAL_FLAGS_H

#include "harness/common/commands.h"

struct journal_flags {
  const char *kind, *fence, *policy; /* NULL if the flag was not given */
  int64_t session_timeout_ns;
  bool is_shared; /* set by journal_flags_check() */
};

/* Entries for a command's flag table: --journal, --fence and --session-policy. `to` is a struct journal_flags
 * *. */
#define JOURNAL_FLAGS(to)                                                                                    \
  FLAG("journal", FLAG_STRING, &(to)->kind, "KIND",                                                          \
       "raft (default), or shared: files that all masters share, with leader election by "                   \
       "ZooKeeper",                                                                                          \
       0, 0),                                                                                                \
      FLAG("fence", FLAG_STRING, &(to)->fence, "NAME",                                                       \
           "fencing method of a shared journal: none, names, quiet, epoch, look or slots "                   \
           "(default)",                                                                                      \
           0, 0),                                                                                            \
      FLAG("session-policy", FLAG_STRING, &(to)->policy, "NAME",                                             \
           "ZooKeeper session policy of a shared journal: session (default) or standard", 0, 0)

/* Validates the flags and fills in defaults. Returns ERR_BAD_INPUT with a message that names the invalid
 * flag. */
int journal_flags_check(struct journal_flags *flags, struct error *error);

#endif
