/* space.c: notices that the disk of the store, which also holds the nodes' data, has run out of space
 * (docs/internals/judging.md). */
#include <fnmatch.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#include "base/disk_space.h"
#include "harness/common/document.h"
#include "harness/run/runner/internal.h"

#define FULL_BYTES (256 << 10) /* A file system can refuse a write before its last block is taken. */

/* Some file systems report no size, or no number of inodes. */
static uint64_t free_bytes(const char *directory) {
  struct statvfs disk;
  if (statvfs(directory, &disk) != 0 || disk.f_blocks == 0)
    return UINT64_MAX;
  return disk.f_files > 0 && disk.f_favail == 0 ? 0 : (uint64_t)disk.f_bavail * disk.f_frsize;
}

static bool mentions_space(const char *text) {
  return strcasestr(text, "no space left on device") || strcasestr(text, "disk is full") ||
         strcasestr(text, "disk quota exceeded") || strstr(text, "ENOSPC") || strstr(text, "EDQUOT");
}

/* Only an allocation shows a quota. */
static bool is_low(const char *directory) {
  return disk_space_check(directory, "a node", 1, SPACE_LOW_BYTES, NULL) == ERR_NO_SPACE;
}

bool space_explains(const char *store, const char *failure) {
  return free_bytes(store) < FULL_BYTES || (mentions_space(failure) && is_low(store));
}

static void blame_machine(struct runner_outcome *outcome, const char *evidence) {
  char size[COUNT_TEXT_SIZE], *earlier = xstrdup(outcome->ending == RUNNER_FAILED ? outcome->message : "");
  snprintf(outcome->message, sizeof outcome->message,
           "the test machine has too little disk space (%s free%s): free some, or use another --store%s%s",
           size_text(outcome->least_free_bytes, size), evidence, *earlier ? "\n" : "", earlier);
  outcome->ending = RUNNER_FAILED;
  outcome->out_of_space = true;
  free(earlier);
}

void runner_check_space(struct runner *runner) {
  struct runner_outcome *outcome = runner->plan->outcome;
  const uint64_t now = free_bytes(runner->plan->run);
  if (now < outcome->least_free_bytes)
    outcome->least_free_bytes = now;
  if (now < FULL_BYTES)
    runner_fail(runner, "%s", strerror(ENOSPC));
}

static bool has_complaint(const char *path) {
  FILE *file = fopen(path, "re");
  char line[8192];
  bool found = false;
  while (file && !found && fgets(line, sizeof line, file))
    found = mentions_space(line);
  if (file)
    fclose(file);
  return found;
}

/* A large allocation fails while some space is left, so the nodes' logs and files must show it. */
static void examine_nodes(const char *run, struct runner_outcome *outcome) {
  char *roots[] = {path_join(run, "nodes"), path_join(run, "events.jsonl"), NULL}, size[COUNT_TEXT_SIZE],
       evidence[100] = "";
  FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
  for (const FTSENT *entry; walk && !*evidence && (entry = fts_read(walk));) {
    if (entry->fts_info != FTS_F)
      continue;
    const uint64_t allocated = (uint64_t)entry->fts_statp->st_blocks * 512;
    /* A node's other logs are read only if space was low, because its data may have such a name too. */
    const bool was_low = outcome->least_free_bytes < SPACE_LOW_BYTES;
    const bool is_log =
        entry->fts_level == 0 || (entry->fts_level == 2 && strcmp(entry->fts_name, "log") == 0) ||
        (was_low && fnmatch("*@(log|.err|.out)", entry->fts_name, FNM_EXTMATCH | FNM_CASEFOLD) == 0);
    if (is_log && !outcome->had_space_fault && has_complaint(entry->fts_path) && (was_low || is_low(run)))
      snprintf(evidence, sizeof evidence, ", and %s says so", entry->fts_path + strlen(run) + 1);
    else if (entry->fts_level > 2 && outcome->had_outage && allocated > outcome->least_free_bytes)
      snprintf(evidence, sizeof evidence, ", and a node has a file of %s", size_text(allocated, size));
  }
  if (*evidence)
    blame_machine(outcome, evidence);
  if (walk)
    fts_close(walk);
  free(roots[0]);
  free(roots[1]);
}

void space_conclude(const struct runner_plan *plan) {
  const struct cluster_settings *cluster = &plan->settings->cluster;
  if (plan->outcome->least_free_bytes < FULL_BYTES)
    blame_machine(plan->outcome, plan->outcome->least_free_bytes == 0 ? ", or no inodes" : "");
  else if (!cluster->system->external && cluster->provider != PROVIDER_SSH &&
           plan->outcome->teardown.code == 0)
    examine_nodes(plan->run, plan->outcome);
}
