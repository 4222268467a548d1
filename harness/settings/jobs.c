#include "harness/settings/jobs.h"

#include <string.h>

#include "harness/settings/target.h"

int jobs_parse(const char *text, int64_t *jobs, struct error *error) {
  *jobs = text ? JOBS_AUTO : 1;
  if (!text || strcmp(text, "auto") == 0 ||
      flag_assign(&FLAG("jobs", FLAG_INT, jobs, "N", "", 1, JOBS_MAX), text, NULL) == 0)
    return 0;
  return error_set(error, ERR_BAD_INPUT, "--jobs must be auto or a number from 1 to %d, not '%s'", JOBS_MAX,
                   shortened(shown(text), 60));
}

static bool shares_files(const struct system_description *system) {
  for (size_t i = 0; i < system->role_count; i++)
    if (strstr(system->roles[i].start, "RUN"))
      return false;
  return nemesis_shares_temporary(system);
}

int jobs_check_isolation(const struct settings *settings, struct error *error) {
  const struct system_description *system = settings->cluster.system;
  const char *shared = NULL;
  if (!settings_is_on_this_machine(settings))
    shared = "their hosts";
  else if (settings->inject)
    shared = "what --inject breaks";
  else if (target_of(settings)) /* Each run has its own prefix. */
    return 0;
  else if (system->external)
    shared = "the system that already runs";
  else if (system->directory && shares_files(system))
    shared =
        "files in /tmp or /dev/shm, unless the description has `tmp private` or `start` puts $RUN in their names";
  return shared ? error_set(error, ERR_BAD_INPUT, "omit --jobs, because the runs would share %s", shared) : 0;
}

/* Nodes on the host's network may have fixed ports. The rate of an endpoint such as --s3 limits a cost. */
bool jobs_suit_by_default(const struct settings *settings) {
  return settings->cluster.provider == PROVIDER_NETNS && !target_of(settings) &&
         jobs_check_isolation(settings, NULL) == 0;
}
