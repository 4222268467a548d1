#include "harness/settings/journal_flags.h"

#include <string.h>

#include "master/shared/shared_journal.h"

#define SESSION_TIMEOUT_NS (2 * NS_PER_S)

/* Returns the name of the first given flag that applies only to a shared journal. The caller ensures that the
 * user gave at least one such flag. */
static const char *first_shared_flag(const struct journal_flags *flags) {
  if (flags->fence)
    return "fence";
  return flags->policy ? "session-policy" : "session-timeout";
}

int journal_flags_check(struct journal_flags *flags, struct error *error) {
  const char *kind = flags->kind ? flags->kind : "raft";
  enum shared_fence fence;
  enum election_policy policy;
  flags->is_shared = strcmp(kind, "shared") == 0;
  if (!flags->is_shared && strcmp(kind, "raft") != 0)
    return error_set(error, ERR_BAD_INPUT, "--journal must be raft or shared, not '%s'", kind);
  if (!flags->is_shared && (flags->fence || flags->policy || flags->session_timeout_ns))
    return error_set(error, ERR_BAD_INPUT, "--%s requires --journal shared", first_shared_flag(flags));
  if (flags->is_shared && flags->session_timeout_ns == 0)
    flags->session_timeout_ns = SESSION_TIMEOUT_NS;
  const int status = shared_fence_find(flags->fence, &fence, error);
  return status == 0 ? election_policy_find(flags->policy, &policy, error) : status;
}
