/* unit.c: chooses the unit of the times that are plain numbers, and converts all times to nanoseconds.
 * docs/reference/times.md has the rules. */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "histories/time/event_times.h"

#define DAY_S INT64_C(86400)
#define YEAR_S (365 * DAY_S)
#define YEAR_2010_S INT64_C(1262304000)
#define YEAR_2100_S INT64_C(4102444800)
/* The plausible durations of a typical operation over a network */
#define FASTEST_NS 2e4
#define SLOW_NS 2.5e8
#define SLOWEST_NS 6e10
#define SAMPLES 256u

static bool is_plain(const struct written_time *time) {
  return time->form == TIME_NUMBER && time->unit == UNIT_NONE;
}

static double value_of(const struct written_time *time) {
  return (double)time->whole + 1e-9 * time->billionths;
}

static double size_of(enum time_unit unit) {
  return (double)time_unit_ns(unit);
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
  bool has_point, has_fraction,
      has_fine_digits; /* Of plain numbers; the last if one is no multiple of 1000 */
  struct number_range plain, named, dates_ns, of_day_ns;
  bool takes_time; /* False if completions only repeat the number of their invocation */
  double typical;  /* The median duration of an operation, in plain numbers */
};

static void widen(struct number_range *range, double number) {
  *range = (struct number_range){MIN(range->least, number), MAX(range->most, number)};
}

static void survey_time(struct time_survey *survey, const struct written_time *time) {
  const double value = value_of(time);
  survey->has_guessed |= time->is_guessed;
  if (is_plain(time)) {
    survey->has_point |= time->has_point;
    survey->has_fraction |= time->billionths != 0;
  }
  if (time->is_duration) {
    *(is_plain(time) ? &survey->has_plain_duration : &survey->has_stated_duration) = true;
    return;
  }
  survey->forms |= 1u << time->form;
  if (is_plain(time)) {
    const enum time_unit unit = unit_as_date(time->whole);
    survey->has_plain = true;
    survey->has_fine_digits = survey->has_fine_digits || time->whole % 1000 != 0;
    survey->date_units |= (unsigned)(value != 0) << unit;
    widen(&survey->plain, value);
    if (unit != UNIT_NONE)
      widen(&survey->dates_ns, value * size_of(unit));
  } else if (time->form == TIME_NUMBER) {
    survey->named_units |= 1u << time->unit;
    widen(&survey->named, value);
  } else if (time->form == TIME_OF_DAY) {
    widen(&survey->of_day_ns, value);
  }
}

static struct time_survey survey_of(const struct event_times *times) {
  const struct number_range none = {INFINITY, -INFINITY};
  struct time_survey survey = {.plain = none, .named = none, .dates_ns = none, .of_day_ns = none};
  const struct written_time *calls[SAMPLES] = {0};
  double durations[SAMPLES] = {0};
  size_t count = 0, shift = 0;
  while (times->history->count >> shift >= SAMPLES)
    shift++;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    const struct written_time *time = &event->time;
    const size_t position = event->owner / 2, sample = position >> shift;
    if (event->owner == OF_NEMESIS || !time_has_value(time))
      continue;
    survey_time(&survey, time);
    if (sample << shift != position || !is_plain(time) || !event_needs_time(times, event))
      continue;
    if (event_is_invocation(event))
      calls[sample] = time;
    else if (calls[sample])
      durations[count++] = value_of(time) - value_of(calls[sample]);
  }
  qsort(durations, count, sizeof *durations, compare_double);
  survey.typical = durations[count / 2];
  survey.takes_time = count > 0 && durations[count - 1] > 0;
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
  if (survey->date_units == 0 || finest_of(survey->date_units) == UNIT_NONE ||
      survey->dates_ns.most - survey->dates_ns.least > (double)(YEAR_S * NS_PER_S))
    return false;
  return has_several(survey->date_units) ||
         survey->typical * size_of(finest_of(survey->date_units)) < SLOWEST_NS;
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
  return balance > 0 && has_nonzero && (!survey->has_plain || survey->takes_time || are_dates(survey));
}

/* ---- The unit ---- */

static struct history_clock certainly(enum time_unit unit, enum unit_source source) {
  return (struct history_clock){.source = source, .unit = unit, .finest = unit, .coarsest = unit};
}

/* A clock that counts nanoseconds from the start of its machine looks like Unix microseconds after 15 days.
 */
static struct history_clock clock_of_dates(const struct event_times *times,
                                           const struct time_survey *survey) {
  struct history_clock clock = certainly(finest_of(survey->date_units), UNIT_OF_DATES);
  if (survey->typical < FASTEST_NS || survey->has_fraction || has_several(survey->date_units))
    return clock;
  if (times->has_indexes && times->history->header.data)
    return certainly(UNIT_NS, UNIT_OF_FORMAT);
  const bool is_in_future = survey->dates_ns.least > 1e9 * (double)(time(NULL) + YEAR_S),
             is_suspect = times->history->header.data || survey->typical * size_of(clock.unit) >= SLOW_NS;
  if (is_in_future || (is_suspect && survey->has_fine_digits))
    clock.unit = clock.finest = UNIT_NS;
  return clock;
}

/* Fractions are usually seconds, but JavaScript counts milliseconds. */
static struct history_clock clock_of_fractions(const struct time_survey *survey, enum time_unit largest) {
  struct history_clock clock = certainly(largest, UNIT_ASSUMED);
  const bool is_brief =
      largest == UNIT_S && survey->plain.most - survey->plain.least < (survey->typical <= 1 ? 1000 : 100);
  while (!is_brief && clock.finest > UNIT_NS && survey->typical * size_of(clock.finest - 1) >= FASTEST_NS)
    clock.finest--;
  if (survey->plain.least > 40000 && survey->plain.most < 73000 &&
      survey->plain.most - survey->plain.least < 0.1)
    clock.defect =
        "these may be the days of a spreadsheet; save them as dates, confirm seconds with --time-unit s";
  return clock;
}

static struct history_clock clock_of_integers(const struct event_times *times,
                                              const struct time_survey *survey, enum time_unit largest) {
  const double span = survey->plain.most - survey->plain.least;
  const bool is_defined = times->has_indexes || times->history->header.data;
  struct history_clock clock = certainly(UNIT_NS, is_defined ? UNIT_OF_FORMAT : UNIT_ASSUMED);
  /* This century as yyyyMMddHHmmssSSS, and in the ticks of Windows and of .NET */
  static const struct number_range other_dates[] = {
      {2.01e16, 2.1e16}, {1.29e17, 1.58e17}, {6.33e17, 6.63e17}};
  for (size_t i = 0; i < ARRAY_SIZE(other_dates) && !is_defined; i++)
    if (survey->plain.least > other_dates[i].least && survey->plain.most < other_dates[i].most)
      clock.coarsest = UNIT_MS;
  if (survey->typical >= (is_defined ? FASTEST_NS : 1e6) ||
      (span >= 1e9 && MAX(survey->typical, span / (double)times->count) >= FASTEST_NS))
    return clock;
  while (clock.coarsest < largest && survey->typical * size_of(clock.coarsest + 1) < SLOWEST_NS)
    clock.coarsest++;
  return clock;
}

static double magnitude_of(struct number_range range) {
  return MAX(fabs(range.least), fabs(range.most));
}

static bool fits(struct number_range range, enum time_unit unit) {
  return magnitude_of(range) * size_of(unit) < 9e18;
}

static struct history_clock choose_clock(const struct event_times *times, const struct time_survey *survey) {
  if (times->given_unit != UNIT_NONE)
    return certainly(times->given_unit, UNIT_STATED);
  if (survey->forms == 0 || times->history->conventions.is_of_run)
    return certainly(UNIT_NS, UNIT_OF_FORMAT);
  if (!survey->has_plain)
    return certainly(UNIT_NS, UNIT_STATED);
  if (survey->named_units != 0 && !has_several(survey->named_units) &&
      fabs(log10((magnitude_of(survey->plain) + 1) / (magnitude_of(survey->named) + 1))) < 1.5)
    return certainly(finest_of(survey->named_units), UNIT_STATED); /* As in "start_ms" and "end" */
  if (are_dates(survey))
    return clock_of_dates(times, survey);
  enum time_unit largest = UNIT_S;
  while (largest > UNIT_NS && !fits(survey->plain, largest))
    largest--;
  /* Large whole numbers with a point are integers that passed through a float. */
  if (survey->has_fraction || (survey->has_point && magnitude_of(survey->plain) < 1e6))
    return clock_of_fractions(survey, largest);
  return clock_of_integers(times, survey, largest);
}

/* Returns why the times cannot be compared with each other, or NULL. */
static const char *find_mixture(const struct event_times *times, const struct time_survey *survey) {
  const struct history_clock *clock = &times->history->clock;
  const bool is_known =
      clock->source == UNIT_STATED || (clock->source == UNIT_OF_DATES && !clock_is_doubtful(clock));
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

/* Drops the guessed times and the units of names where they are wrong. Returns true if it changed something.
 */
static bool correct_names(struct event_times *times, const struct time_survey *survey) {
  const bool drops_guesses = survey->has_guessed && times->order == ORDER_OF_LINES &&
                             times->given_unit == UNIT_NONE && !guesses_are_times(times, survey);
  const bool drops_units =
      survey->named_units != 0 && !has_several(survey->named_units) &&
      (!fits(survey->named, finest_of(survey->named_units)) ||
       (times->given_unit != UNIT_NONE && !survey->has_plain && !survey->has_plain_duration));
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
  if (time->unit == UNIT_NONE && clock->source == UNIT_OF_DATES && has_several(survey->date_units))
    time->unit = (uint8_t)unit_as_date(time->whole);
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
  clock->defect = mixture ?: clock->defect;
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
