/* nemesis_logs.c: triggers the entries of a schedule that wait for a line in a node's log. */
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>

#include "nemesis/nemesis_internal.h"

#define LINE_SIZE 8192 /* A longer line counts as several. */
#define LINES_PER_POLL 4096

/* Returns true if one of the node's unread lines matches, and advances `offset` past the lines read. */
static bool has_logged(const struct cluster_node *node, const char *pattern, int64_t *offset) {
  regex_t compiled;
  if (cluster_log_size(node) == *offset || regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0)
    return false;
  char *path = path_join(node->directory, "log"), line[LINE_SIZE];
  FILE *log = fopen(path, "re");
  bool matches = false;
  if (log && fseeko(log, *offset, SEEK_SET) == 0)
    for (int i = 0; i < LINES_PER_POLL && !matches && fgets(line, sizeof line, log) && !feof(log); i++) {
      line[strcspn(line, "\r\n")] = '\0';
      matches = regexec(&compiled, line, 0, NULL, 0) == 0;
      *offset = ftello(log);
    }
  if (log)
    fclose(log);
  free(path);
  regfree(&compiled);
  return matches;
}

static bool awaits_line(const struct script *script, const struct planned_fault *entry) {
  return !entry->done && entry->on.set && entry->on.is_log &&
         !script_cannot_observe(script, &entry->on, NULL);
}

bool nemesis_read_logs(struct nemesis *nemesis) {
  struct script *script = &nemesis->schedule.script;
  const int64_t now_ns = time_monotonic_ns();
  bool waits = false;
  for (size_t i = 0; i < script->count; i++) {
    struct planned_fault *entry = &script->entries[i];
    waits |= awaits_line(script, entry);
    if (now_ns < script->began_ns + entry->at_ns)
      continue;
    for (size_t k = 0; k < cluster_size(nemesis->cluster) && awaits_line(script, entry); k++) {
      const struct cluster_node *node = &nemesis->cluster->nodes[k];
      if (!entry->log.has_offsets)
        entry->log.offsets[k] = cluster_log_size(node);
      else if (has_logged(node, entry->log.pattern, &entry->log.offsets[k]))
        script_note_line(entry, k, now_ns);
    }
    entry->log.has_offsets = true;
  }
  return waits;
}
