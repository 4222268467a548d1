/* order.c: compares the order of the lines with their times.
 *
 * Times may lag: a thread reads the clock, and other threads write their lines before it writes its own. But
 * once a process has written a line, its next time must be later than all times before that line. A violation
 * of this usually means that the files of several clients were joined. */
#include <inttypes.h>

#include "histories/time/event_times.h"

/* A backward step of more than this part of the history's time span, or of this time, is too large to be lag.
 */
#define LONG_PART 4
#define LONG_LAG_NS NS_PER_S
/* In a file whose operations never interleave, this many backward steps show that the lines are out of order.
 */
#define MANY_FALLS 4

/* A line whose time is earlier than that of a previous line. Both are NULL if there is none. */
struct fall {
  const struct timed_event *from, *to;
};

struct falls {
  uint64_t count, span_ns;
  struct fall longest;
  struct fall unexplained; /* The longest that a delayed thread cannot explain */
  bool is_disturbed;       /* The time of some process goes back. */
  bool is_interleaved;     /* Other lines come between an invocation and its completion. */
  bool takes_time; /* Some completion is later than its invocation, so it does not just copy that time. */
};

struct process_times {
  uint64_t process;
  const struct timed_event *last, *latest; /* Its last line, and the latest time in the file up to there */
};

static uint64_t depth_ns(struct fall fall) {
  return fall.from && fall.from->time.whole > fall.to->time.whole
             ? (uint64_t)fall.from->time.whole - (uint64_t)fall.to->time.whole
             : 0;
}

static void note_fall(struct fall *longest, struct fall fall) {
  if (depth_ns(fall) > depth_ns(*longest))
    *longest = fall;
}

static struct falls find_falls(const struct event_times *times) {
  struct falls falls = {0};
  struct hash_table processes = {0};
  const struct timed_event *earliest = NULL, *latest = NULL, *previous = NULL;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    if (!time_has_value(&event->time) || !event_needs_time(times, event))
      continue;
    struct process_times *process =
        hash_table_add(&processes, sizeof *process, (uint64_t)event_operation(times, event)->process);
    if (!event_is_invocation(event) && process->last) {
      falls.is_interleaved |= process->last != previous;
      falls.takes_time |= event->time.whole > process->last->time.whole;
    }
    falls.is_disturbed |= depth_ns((struct fall){process->last, event}) > 0;
    note_fall(&falls.unexplained, (struct fall){process->latest, event});
    note_fall(&falls.longest, (struct fall){latest, event});
    if (depth_ns((struct fall){latest, event}) > 0)
      falls.count++;
    else
      latest = event;
    if (!earliest || event->time.whole < earliest->time.whole)
      earliest = event;
    process->last = previous = event;
    process->latest = latest;
  }
  falls.span_ns = depth_ns((struct fall){latest, earliest});
  hash_table_free(&processes, sizeof(struct process_times));
  return falls;
}

static bool are_ascending(const struct event_times *times) {
  int64_t last_ns = INT64_MIN;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    if (!time_has_value(&event->time))
      continue;
    if (event->time.whole < last_ns)
      return false;
    last_ns = event->time.whole;
  }
  return true;
}

int event_times_compare(struct event_times *times) {
  const struct falls falls = are_ascending(times) ? (struct falls){0} : find_falls(times);
  const struct fall fall = falls.unexplained.from && falls.is_interleaved ? falls.unexplained : falls.longest;
  const bool is_long = depth_ns(falls.longest) > falls.span_ns / LONG_PART;
  if (!fall.from)
    return 0;
  struct error advice, refusal;
  error_set(
      &advice, ERR_BAD_INPUT,
      "if the file joins the logs of clients that read one clock, pass --merge-by-time; if the order of its lines is right, pass --member %s=" NAME_IGNORED,
      shell_word(times->member ?: "time"));
  if (times->mixture)
    error_set(&advice, ERR_BAD_INPUT, "%s", times->mixture);
  if (times->must_not_decrease || depth_ns(falls.unexplained) > falls.span_ns / LONG_PART ||
      (!falls.is_interleaved && !falls.is_disturbed && (falls.count >= MANY_FALLS || is_long)))
    return error_set(times->error, ERR_BAD_INPUT,
                     "%s:%" PRIu32 ": this time is earlier than that of line %" PRIu32 "; %s", times->name,
                     fall.to->line, fall.from->line, advice.message);
  /* Without invocations, there is no second order to check. */
  if (falls.unexplained.from && times->history->lacks_invocations)
    warnings_add(&times->history->warnings, WARNING_DOUBTFUL_ORDER,
                 "%s:%" PRIu32 ": this time is earlier than that of line %" PRIu32
                 ", so the order of the lines may be wrong",
                 times->name, fall.to->line, fall.from->line);
  const double lag_ns = clock_longest_ns(&times->history->clock, (double)depth_ns(falls.longest));
  const bool is_lag = falls.is_interleaved && !falls.unexplained.from &&
                      (!falls.takes_time || (!is_long && lag_ns <= (double)LONG_LAG_NS));
  if (is_lag || times->history->lacks_invocations)
    return 0;
  error_set(&refusal, ERR_BAD_INPUT,
            "line %" PRIu32 " has an earlier time than line %" PRIu32
            ", and the verdict may depend on which order is right; %s",
            fall.to->line, fall.from->line, advice.message);
  times->history->other_times = event_times_recorded(times, refusal.message);
  return 0;
}
