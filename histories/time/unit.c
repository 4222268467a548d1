/* unit.c: chooses the unit of the times that are plain numbers, and converts all times to nanoseconds.
 * docs/reference/times.md has the rules. */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "histories/time/event_times.h"

#define DAY_S INT64_C(86400)
#define YEAR_2010_S INT64_C(1262304000)
#define YEAR_2100_S INT64_C(4102444800)

static bool is_plain(const struct written_time *time) {
  return time->form == TIME_NUMBER && time->unit == UNIT_NONE;
}

static double value_of(const struct written_time *time) {
  return (double)time->whole + 1e-9 * time->billionths;
}

/* Returns the unit in which the number is a Unix time from 2010 to 2099, or UNIT_NONE. */
static enum time_unit unit_as_date(int64_t number) {
  int64_t per_second = 1;
  for (enum time_unit unit = UNIT_S; unit != UNIT_NONE; unit--, per_second *= 1000)
    if (number < YEAR_2100_S * per_second)
      return number >= YEAR_2010_S * per_second ? unit : UNIT_NONE;
  return UNIT_NONE;
}

/* ---- The survey ---- */

struct number_range {
  double least, most;
};

/* Describes the clients' times. Durations count only where that is stated. */
struct time_survey {
  unsigned forms, named_units,
      date_units; /* Bit sets. The last has unit_as_date() of the plain numbers other than 0. */
  bool has_plain, has_plain_duration, has_stated_duration, has_guessed;
  bool has_fraction; /* Of plain numbers */
  struct number_range plain, of_day_ns;
};

static void widen(struct number_range *range, double number) {
  *range = (struct number_range){MIN(range->least, number), MAX(range->most, number)};
}

static void survey_time(struct time_survey *survey, const struct written_time *time) {
  const double value = value_of(time);
  survey->has_guessed |= time->is_guessed;
  survey->has_fraction |= is_plain(time) && time->billionths != 0;
  if (time->is_duration) {
    *(is_plain(time) ? &survey->has_plain_duration : &survey->has_stated_duration) = true;
    return;
  }
  survey->forms |= 1u << time->form;
  if (is_plain(time)) {
    survey->has_plain = true;
    survey->date_units |= (unsigned)(value != 0) << unit_as_date(time->whole);
    widen(&survey->plain, value);
  } else if (time->form == TIME_NUMBER) {
    survey->named_units |= 1u << time->unit;
  } else if (time->form == TIME_OF_DAY) {
    widen(&survey->of_day_ns, value);
  }
}

static struct time_survey survey_of(const struct event_times *times) {
  const struct number_range none = {INFINITY, -INFINITY};
  struct time_survey survey = {.plain = none, .of_day_ns = none};
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++)
    if (event->owner != OF_NEMESIS && time_has_value(&event->time))
      survey_time(&survey, &event->time);
  return survey;
}

static bool has_several(unsigned set) {
  return (set & (set - 1)) != 0;
}

static enum time_unit finest_of(unsigned units) {
  assert(units != 0);
  return (enum time_unit)__builtin_ctz(units);
}

static bool are_dates(const struct time_survey *survey) {
  return survey->date_units != 0 && finest_of(survey->date_units) != UNIT_NONE;
}

/* Returns false if each completion only repeats the number of its invocation. */
static bool takes_time(const struct event_times *times) {
  double *calls = xcalloc(times->history->count + 1, sizeof *calls);
  bool is_found = false;
  for (const struct timed_event *event = times->all; event < times->all + times->count && !is_found;
       event++) {
    if (!time_has_value(&event->time) || !event_needs_time(times, event))
      continue;
    if (event_is_invocation(event))
      calls[event->owner / 2] = value_of(&event->time);
    else
      is_found = value_of(&event->time) > calls[event->owner / 2];
  }
  free(calls);
  return is_found;
}

/* A member such as "t" or "ts" may also be a thread, or the version of a value. Returns true if the guessed
 * times are on most invocations that lack another, and behave like a clock. */
static bool guesses_are_times(const struct event_times *times, const struct time_survey *survey) {
  int64_t balance = 0;
  bool has_nonzero = false; /* A latency is 0 on every invocation. */
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++)
    if (event_is_invocation(event)) {
      balance += time_has_value(&event->time) ? event->time.is_guessed : -1;
      has_nonzero |= value_of(&event->time) != 0;
    }
  return balance > 0 && has_nonzero && (!survey->has_plain || are_dates(survey) || takes_time(times));
}

/* ---- The unit ---- */

static struct history_clock certainly(enum time_unit unit, enum unit_source source) {
  return (struct history_clock){.source = source, .unit = unit, .finest = unit, .coarsest = unit};
}

static bool fits(struct number_range range, enum time_unit unit) {
  return MAX(fabs(range.least), fabs(range.most)) * (double)time_unit_ns(unit) < 9e18;
}

static struct history_clock choose_clock(const struct event_times *times, const struct time_survey *survey) {
  if (times->given_unit != UNIT_NONE)
    return certainly(times->given_unit, UNIT_STATED);
  if (survey->forms == 0 || times->history->conventions.is_of_run)
    return certainly(UNIT_NS, UNIT_OF_FORMAT);
  if (!survey->has_plain)
    return certainly(UNIT_NS, UNIT_STATED);
  /* Assay and Jepsen write whole nanoseconds, so a fraction shows another recorder. */
  if ((times->has_format_unit || times->history->header.data) && !survey->has_fraction)
    return certainly(UNIT_NS, UNIT_OF_FORMAT);
  /* Unix times with a fraction, as from Python's time.time(), are a spelling of dates. */
  if (are_dates(survey) && survey->has_fraction)
    return certainly(finest_of(survey->date_units), UNIT_STATED);
  /* Nothing names the unit. Whole numbers that look like Unix times cannot have a coarser one, but may count
   * finer units since a machine started. */
  struct history_clock clock = certainly(UNIT_NS, UNIT_UNKNOWN);
  clock.coarsest = are_dates(survey) ? finest_of(survey->date_units) : UNIT_S;
  /* Nanoseconds would drop the fractions, and with them the order of the events. */
  while (survey->has_fraction && clock.unit < clock.coarsest && fits(survey->plain, clock.unit + 1))
    clock.unit++;
  return clock;
}

/* Returns why the times cannot be compared with each other, or NULL. */
static const char *find_mixture(const struct event_times *times, const struct time_survey *survey) {
  const struct history_clock *clock = &times->history->clock;
  const bool is_known =
      clock->source == UNIT_STATED || (clock->source == UNIT_UNKNOWN && !clock_is_doubtful(clock));
  if (are_dates(survey) && has_several(survey->date_units) && times->given_unit == UNIT_NONE)
    return "the times are Unix times in different units; write all in one, or give each member its unit, as in start_ms";
  if (has_several(survey->forms) && (survey->forms & (1u << TIME_OF_DAY | 1u << TIME_LOCAL_DATE)))
    return "some times lack a date or a time zone, so they cannot be compared with the others; write all in one form";
  if (survey->has_plain_duration &&
      (times->given_unit == UNIT_NONE ||
       (!(survey->date_units & 1u << UNIT_NONE) && (survey->date_units & ~(1u << times->given_unit)))))
    return "the durations may have another unit than the times; name both with --time-unit, as in s,ms for times in seconds and durations in milliseconds";
  if (survey->has_plain && !is_known &&
      (has_several(survey->forms) || survey->named_units != 0 || survey->has_stated_duration))
    return "only some times and durations have a unit; name the unit of the others with --time-unit";
  return NULL;
}

/* Drops the guessed times where they are wrong, and the units of names that the flag overrides. Returns true
 * if it changed something.
 */
static bool correct_names(struct event_times *times, const struct time_survey *survey) {
  const bool drops_guesses = survey->has_guessed && times->order == ORDER_OF_LINES &&
                             times->given_unit == UNIT_NONE && !guesses_are_times(times, survey);
  const bool drops_units = survey->named_units != 0 && !has_several(survey->named_units) &&
                           times->given_unit != UNIT_NONE && !survey->has_plain &&
                           !survey->has_plain_duration;
  for (size_t i = 0; (drops_guesses || drops_units) && i < times->count; i++) {
    struct written_time *time = &times->all[i].time;
    if (drops_guesses && time->is_guessed)
      *time = (struct written_time){0};
    else if (drops_units && time->form == TIME_NUMBER && !time->is_duration)
      time->unit = UNIT_NONE;
  }
  return drops_guesses || drops_units;
}

/* ---- The conversion ---- */

static bool convert(struct written_time *time, const struct history_clock *clock,
                    const struct time_survey *survey) {
  const int64_t noon_ns = DAY_S / 2 * NS_PER_S;
  time->unit = time->unit ?: (uint8_t)clock->unit;
  if (time->form == TIME_OF_DAY && !time->is_duration && time->whole < noon_ns &&
      survey->of_day_ns.most - survey->of_day_ns.least > 1.9 * (double)noon_ns)
    time->whole += 2 * noon_ns; /* The test ran past midnight. */
  const int64_t unit_ns = time_unit_ns(time->unit);
  return !__builtin_mul_overflow(time->whole, unit_ns, &time->whole) &&
         !__builtin_add_overflow(time->whole, time->billionths * unit_ns / NS_PER_S, &time->whole);
}

static void refine_tick(int64_t *tick_ns, int64_t time_ns) {
  while (*tick_ns > 1 && time_ns % *tick_ns != 0)
    *tick_ns /= 10;
}

/* The two events of a record are adjacent. */
static int resolve_durations(struct event_times *times) {
  int64_t ticks_ns[2] = {NS_PER_S, NS_PER_S}; /* Of the times and of the durations */
  for (struct timed_event *event = times->all; event < times->all + times->count; event++) {
    struct written_time *time = &event->time;
    if (!time_has_value(time) || event->owner == OF_NEMESIS)
      continue;
    refine_tick(&ticks_ns[time->is_duration], time->whole);
    if (time->form == TIME_NUMBER && !time->has_point)
      refine_tick(&ticks_ns[time->is_duration], time_unit_ns(time->unit));
    else if (time->has_point || time->is_duration || time->whole % NS_PER_S != 0)
      refine_tick(&ticks_ns[time->is_duration], NS_PER_MS);
    if (time->is_duration && (event_is_invocation(event)
                                  ? __builtin_sub_overflow(event[1].time.whole, time->whole, &time->whole)
                                  : __builtin_add_overflow(event[-1].time.whole, time->whole, &time->whole)))
      return event_times_defect(times, event,
                                "the duration is too large; omit it if the operation never returned");
  }
  times->rounding_ns = MAX(ticks_ns[0], ticks_ns[1]);
  return 0;
}

static void note_missing(const struct event_times *times, const struct timed_event *event) {
  struct history *history = times->history;
  if (history->clock.defect || !event_needs_time(times, event))
    return;
  history->clock.defect = "this time is missing or unreadable; see docs/reference/times.md for the spellings";
  history->clock.defect_line = event->line;
  if (event->time.form == TIME_UNREADABLE)
    warnings_add(
        &history->warnings, WARNING_DOUBTFUL_ORDER,
        "%s:%" PRIu32
        ": this time is unreadable, so the order of the lines is assumed to be right; see docs/reference/times.md for the spellings",
        times->name, event->line);
}

int event_times_convert(struct event_times *times) {
  struct history_clock *clock = &times->history->clock;
  struct time_survey survey = survey_of(times);
  if (correct_names(times, &survey))
    survey = survey_of(times);
  *clock = choose_clock(times, &survey);
  const char *mixture = find_mixture(times, &survey);
  if (mixture && times->order != ORDER_OF_LINES)
    return event_times_defect(times, times->all, mixture);
  clock->defect = times->mixture = mixture;
  clock->defect_line = times->all->line;
  clock->tick_ns = survey.forms != 0 ? NS_PER_S : 0;
  for (struct timed_event *event = times->all; event < times->all + times->count; event++) {
    if (!time_has_value(&event->time))
      note_missing(times, event);
    else if (convert(&event->time, clock, &survey))
      refine_tick(&clock->tick_ns, event->time.whole);
    else if (event->owner == OF_NEMESIS)
      event->time.form = TIME_ABSENT;
    else
      return event_times_defect(times, event,
                                "this time is too large for its unit; name the right one with --time-unit");
  }
  return survey.has_plain_duration || survey.has_stated_duration ? resolve_durations(times) : 0;
}
