#include "harness/settings/bugs.h"

#include <string.h>

#include "master/bugs.h"

#define PRESET "run ci/build bugs programs in a source checkout, then use build/bugs/bin/assay"

#ifdef ASSAY_BUGS

int bugs_find(const char *name, struct error *error) {
  struct bytes known = {0};
  const struct bug_description *bug = bug_list();
  for (; bug->name && strcmp(bug->name, name) != 0; bug++)
    if (!bug->waits_for)
      bytes_append_format(&known, "%s%s", known.size > 0 ? ", " : "", bug->name);
  int status = 0;
  if (!bug->name)
    status = error_set(error, ERR_BAD_INPUT, "unknown defect '%s'; known defects: %.*s", name,
                       (int)known.size, (const char *)known.data);
  else if (bug->waits_for)
    status = error_set(error, ERR_BAD_INPUT, "the defect '%s' needs %s, which the master does not have yet",
                       name, bug->waits_for);
  bytes_free(&known);
  return status;
}

void bugs_enable(const char *name) {
  bug_enable(name);
}

int bugs_apply_defaults(const char *name, struct journal_flags *journal, const char **faults,
                        struct error *error) {
  const struct bug_description *bug = bug_list();
  while (strcmp(bug->name, name) != 0)
    bug++;
  if (!bug->fence)
    return 0;
  if (!journal->kind)
    journal->kind = "shared";
  if (strcmp(journal->kind, "shared") != 0)
    return error_set(error, ERR_BAD_INPUT, "--bug %s requires --journal shared", name);
  if (!journal->policy && !journal->fence)
    journal->policy = bug->policy;
  if (!journal->fence)
    journal->fence = bug->fence;
  if (faults && !*faults)
    *faults = bug->faults;
  return 0;
}

#else

int bugs_find(const char *name, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "cannot enable '%s' because this build has no defects: " PRESET,
                   name);
}

void bugs_enable(const char *name) {
  (void)name;
}

int bugs_apply_defaults(const char *name, struct journal_flags *journal, const char **faults,
                        struct error *error) {
  (void)journal, (void)faults;
  return bugs_find(name, error);
}

#endif
