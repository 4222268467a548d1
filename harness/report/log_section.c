#include "harness/report/log_section.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/judge/verdict/reader.h"
#include "harness/store/logs/excerpts.h"
#include "harness/store/store.h"
#include "nemesis/nemesis.h"

#define AROUND_NS (3 * NS_PER_S)
#define OPERATIONS_MAX 2u /* The last ones of a counterexample usually contradict each other. */
#define MOMENTS_MAX 16u
#define SLICES_MAX 1000u
#define READ_BYTES_MAX (32u << 20) /* Of all logs together */
#define OWN_LINES 10u              /* Of each slice */
#define LINES_MAX 1000u            /* Further ones that the slices of a log share */
#define BURST_FACTOR 8u            /* A slice may take this many times its share of the remaining lines. */
#define UNDATED_BYTES (32 << 10)

struct moment {
  int64_t time_ns;
  char text[200];
};

/* What the nodes logged between two lines of STORE_LOG_SIZES. */
struct slice {
  int64_t time_ns; /* Of the second */
  int64_t from[CLUSTER_NODES_MAX], to[CLUSTER_NODES_MAX];
};

struct section {
  const char *run;
  const struct timeline *timeline;
  int64_t zero_ns;
  struct moment moments[MOMENTS_MAX]; /* In time order */
  size_t moment_count;
  struct slice *slices; /* Those near a moment */
  size_t slice_count, slice_capacity, node_count;
  int64_t sizes[CLUSTER_NODES_MAX]; /* The last recorded ones */
};

/* ---- Choosing the times ---- */

static void add_moment(struct section *section, int64_t time_ns, const char *subject, const char *rest) {
  size_t at = section->moment_count++;
  assert(at < MOMENTS_MAX);
  for (; at > 0 && section->moments[at - 1].time_ns > time_ns; at--)
    section->moments[at] = section->moments[at - 1];
  section->moments[at].time_ns = time_ns;
  snprintf(section->moments[at].text, sizeof section->moments[at].text, "%s %s", subject, rest);
}

static void add_fault(struct section *section, const struct timeline_fault *fault) {
  if (fault)
    add_moment(section, fault->installed_ns, fault->name, fault->targets);
  if (fault && fault->healed_ns != 0)
    add_moment(section, fault->healed_ns, fault->name, "is healed");
}

/* Returns the time in a member that counts from the start of the load, or 0 if it is out of range. */
static int64_t time_of(const struct section *section, const json_t *object, const char *member,
                       int64_t unit_ns) {
  const __int128_t time_ns = (__int128_t)document_integer(object, member, 0) * unit_ns + section->zero_ns;
  return time_ns > 0 && time_ns < INT64_MAX ? (int64_t)time_ns : 0;
}

/* Adds the first change of primary after a time. With long timeouts, that is far from both ends of the fault.
 */
static void add_election(struct section *section, int64_t after_ns, int64_t by_ns) {
  for (size_t i = 0; i < section->timeline->primary_count; i++) {
    const struct timeline_primary *primary = &section->timeline->primaries[i];
    if (primary->node[0] && primary->time_ns > after_ns && primary->time_ns <= by_ns) {
      add_moment(section, primary->time_ns, primary->node, "is primary");
      return;
    }
  }
}

static void choose_moments(struct section *section, const json_t *result, const json_t *diagnosis,
                           const struct history *counterexample) {
  const json_t *crash = json_array_get(json_object_get(json_object_get(result, "crashes"), "nodes"), 0),
               *second = json_array_get(json_object_get(diagnosis, "primaries"), 1);
  const size_t count = counterexample ? counterexample->count : 0,
               wrong = (size_t)document_integer(json_object_get(diagnosis, "answer"), "operation", 0);
  for (size_t i = 0; i < count; i++)
    if ((i + OPERATIONS_MAX >= count || i + 1 == wrong) &&
        counterexample->operations[i].complete_event != NO_EVENT)
      add_moment(section, counterexample->operations[i].complete_time_ns,
                 history_label(counterexample, i).text, "completes");
  const json_t *events = json_object_get(diagnosis, "events");
  for (size_t i = json_array_size(events); count == 0 && i-- > 0 && section->moment_count < OPERATIONS_MAX;)
    if (strcmp(document_string(json_array_get(events, i), "event", ""), "answer") == 0)
      add_moment(section, time_of(section, json_array_get(events, i), "at_ns", 1),
                 "response:", document_string(json_array_get(events, i), "text", ""));
  if (crash && count == 0)
    add_moment(section, time_of(section, crash, "at_ms", NS_PER_MS), document_string(crash, "node", "?"),
               "crashes");
  if (section->moment_count == 0)
    add_moment(section, section->timeline->drained_ns, "the load", "ends");
  const int64_t end_ns = section->moments[section->moment_count - 1].time_ns;
  const struct timeline_fault *last = timeline_last_fault(section->timeline, end_ns),
                              *first = timeline_next_fault(section->timeline, section->moments[0].time_ns);
  add_fault(section, last);
  if (first && last && first < last) /* A write is usually lost in the fault next to it. */
    add_fault(section, first);
  if (second)
    add_moment(section, time_of(section, second, "since_ns", 1), "a second primary", "serves");
  else if (last)
    add_election(section, last->installed_ns, end_ns);
}

static bool is_near_moment(const struct section *section, int64_t time_ns) {
  for (size_t i = 0; i < section->moment_count; i++) {
    const __int128_t distance_ns = (__int128_t)time_ns - section->moments[i].time_ns;
    if (distance_ns >= -AROUND_NS && distance_ns <= AROUND_NS)
      return true;
  }
  return false;
}

static void take_sizes(struct section *section, const json_t *line) {
  const json_t *sizes = json_object_get(line, "bytes");
  struct slice slice = {.time_ns = document_integer(line, "time_ns", 0)};
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    const int64_t size = json_integer_value(json_array_get(sizes, i));
    slice.from[i] = section->sizes[i];
    slice.to[i] = section->sizes[i] = size > slice.from[i] ? size : slice.from[i];
    section->node_count += slice.from[i] == 0 && slice.to[i] > 0;
  }
  if (section->slice_count == SLICES_MAX || !is_near_moment(section, slice.time_ns))
    return;
  ARRAY_MAKE_ROOM(section->slices, section->slice_count, section->slice_capacity);
  section->slices[section->slice_count++] = slice;
}

static void read_slices(struct section *section) {
  const int fd = log_excerpt_open(section->run, STORE_LOG_SIZES);
  FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
  char line[512];
  while (file && fgets(line, sizeof line, file)) {
    json_t *sizes = json_loads(line, 0, NULL);
    take_sizes(section, sizes);
    json_decref(sizes);
  }
  if (file)
    fclose(file);
}

/* ---- The page ---- */

static void begin_row(struct bytes *page, const struct section *section, int64_t time_ns, const char *class) {
  char time[EXPLANATION_TIME_SIZE];
  html_format(page, "<small>%s · %s</small><pre class=\"%s\">",
              explanation_time_cell(time_ns - section->zero_ns, time),
              explanation_wall_time(section->timeline, time_ns).of_day, class);
}

static void append_moments(struct bytes *page, const struct section *section, size_t *next,
                           int64_t before_ns) {
  for (; *next < section->moment_count && section->moments[*next].time_ns < before_ns; ++*next) {
    begin_row(page, section, section->moments[*next].time_ns, "moment");
    html_text(page, section->moments[*next].text);
    html_raw(page, "</pre>\n");
  }
}

static void append_slices(struct bytes *page, const struct section *section, size_t node, int fd) {
  size_t left = 0, next = 0, lines = LINES_MAX, bytes = READ_BYTES_MAX / section->node_count;
  int64_t end = 0;
  for (size_t i = 0; i < section->slice_count; i++)
    left += section->slices[i].from[node] < section->slices[i].to[node];
  for (const struct slice *slice = section->slices; left > 0; slice++) {
    if (slice->from[node] == slice->to[node])
      continue;
    const struct log_range range = {slice->from[node], slice->to[node], bytes / left,
                                    OWN_LINES + BURST_FACTOR * lines / (left + BURST_FACTOR - 1)};
    append_moments(page, section, &next, slice->time_ns);
    begin_row(page, section, slice->time_ns, "lines");
    if (range.from > end)
      html_raw(page, "<i>… earlier lines are in the file</i>\n");
    const size_t used = log_excerpt_append(page, fd, range);
    lines -= used > OWN_LINES ? used - OWN_LINES : 0;
    html_raw(page, "</pre>\n");
    bytes -= (uint64_t)(range.to - range.from) < range.most_bytes ? (size_t)(range.to - range.from)
                                                                  : range.most_bytes;
    end = range.to;
    left--;
  }
  append_moments(page, section, &next, INT64_MAX);
}

static void append_node(struct bytes *page, const struct section *section, size_t node) {
  char name[48];
  struct stat info;
  snprintf(name, sizeof name, "nodes/n%zu/log", node + 1);
  const int fd = log_excerpt_open(section->run, name);
  if (fd < 0)
    return;
  if (fstat(fd, &info) == 0 && info.st_size > 0) {
    html_format(page, "<details open><summary>n%zu: <a href=\"%s\">%s</a></summary><div class=\"log\">\n",
                node + 1, name, name);
    if (section->sizes[node] > 0 && section->sizes[node] <= info.st_size) {
      append_slices(page, section, node, fd);
    } else {
      html_raw(page, "<small>The end of the log; its times were not recorded.</small><pre>");
      log_excerpt_append(page, fd,
                         (struct log_range){info.st_size > UNDATED_BYTES ? info.st_size - UNDATED_BYTES : 0,
                                            info.st_size, UNDATED_BYTES, LINES_MAX});
      html_raw(page, "</pre>");
    }
    html_raw(page, "</div></details>\n");
  }
  close(fd);
}

void logs_append(struct bytes *page, const char *run, const json_t *result, const json_t *diagnosis,
                 const struct explanation_source *source) {
  if (!source->timeline || result_verdict(result) != RUN_INVALID)
    return;
  struct section section = {.run = run,
                            .timeline = source->timeline,
                            .zero_ns = explanation_zero_ns(source->history, source->timeline)};
  struct bytes logs = {0};
  choose_moments(&section, result, diagnosis, source->counterexample);
  read_slices(&section);
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++)
    append_node(&logs, &section, node);
  if (logs.size > 0) {
    html_format(
        page,
        "<h2 id=\"logs\">What the nodes logged</h2>\n<p class=\"dim\">The lines within %d s of the marked events. "
        "The time on the left is when Assay saw them, usually within a quarter of a second.</p>\n",
        (int)(AROUND_NS / NS_PER_S));
    bytes_append(page, logs.data, logs.size);
  }
  bytes_free(&logs);
  free(section.slices);
}
