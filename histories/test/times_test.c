/* Tests the check of times against the order of lines: concatenated files fail it, and threads that log late
 * pass. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "base/random.h"
#include "histories/histories.h"

struct timed_event {
  int process;
  bool invocation;
  double time;   /* The time that the recorder read from its clock */
  double logged; /* The time at which it wrote the line */
};

#define CLIENTS 4
#define OPERATIONS 30
#define EVENTS ((size_t)(CLIENTS * OPERATIONS * 2))

/* Generates the events of each client in turn. The clock is read before the line is written: after a response
 * arrives, or before a request is sent. */
static void random_events(uint64_t seed, struct timed_event *events) {
  struct random random;
  random_seed(&random, seed);
  for (int client = 0; client < CLIENTS; client++) {
    double now = (double)random_below(&random, 50);
    for (int i = 0; i < 2 * OPERATIONS; i++) {
      now += 1 + (double)random_below(&random, 1000) / 8;
      struct timed_event *event = events++;
      *event = (struct timed_event){client, i % 2 == 0, now, 0};
      now += (double)random_below(&random, 200) / 8;
      event->logged = now;
    }
  }
}

static int by_logged(const void *a, const void *b) {
  const struct timed_event *left = a, *right = b;
  return COMPARE(left->logged, right->logged);
}

enum times_form { FORM_EDN, FORM_ARRAY, FORM_TABLE, FORM_FRACTIONS, FORMS };

static void put_event(struct bytes *out, const struct timed_event *event, enum times_form form, bool first) {
  const char *type = event->invocation ? "invoke" : "ok";
  const char *before_item = first ? "[" : ",";
  if (form == FORM_EDN)
    bytes_append_format(out, "{:process %d, :type :%s, :f :write, :value 1, :time %.0f}\n", event->process,
                        type, event->time * 1000);
  else if (form == FORM_TABLE)
    bytes_append_format(out, "%s%d,%s,write,1,%f\n", first ? "process,type,f,value,time\n" : "",
                        event->process, type, event->time);
  else
    bytes_append_format(out, "%s{\"process\":%d,\"type\":\"%s\",\"f\":\"write\",\"value\":1,\"time\":%f}\n",
                        form == FORM_FRACTIONS ? "" : before_item, event->process, type, event->time);
}

static int parse(const char *text, size_t size, struct error *warning, struct error *error) {
  struct history *history = NULL;
  const int result = history_parse("h", text, size, &history, warning, error);
  if (result == 0)
    history_free(history);
  return result;
}

static int parse_events(const struct timed_event *events, enum times_form form, struct error *warning,
                        struct error *error) {
  struct bytes text = {0};
  for (size_t i = 0; i < EVENTS; i++)
    put_event(&text, &events[i], form, i == 0);
  if (form == FORM_ARRAY)
    bytes_append_u8(&text, ']');
  const int result = parse((const char *)text.data, text.size, warning, error);
  bytes_free(&text);
  return result;
}

Test(times, joined_files_are_refused_and_late_threads_are_not) {
  for (uint64_t seed = 0; seed < 100; seed++) {
    struct timed_event events[EVENTS];
    struct error warning = {0}, error = {0};
    random_events(seed, events);
    cr_assert_eq(parse_events(events, (enum times_form)(seed % FORMS), &warning, &error), ERR_BAD_INPUT);
    cr_assert(strstr(error.message, "--merge-by-time"), "%s", error.message);
    qsort(events, EVENTS, sizeof *events, by_logged);
    cr_assert_eq(parse_events(events, (enum times_form)(seed % FORMS), &warning, &error), 0, "seed %d: %s",
                 (int)seed, error.message);
    cr_assert_eq(warning.code, 0, "seed %d: %s", (int)seed, warning.message);
  }
}

/* Parses a write followed by a read, with these four times. */
static int parse_times(const char *const times[4], struct error *error) {
  char text[400];
  struct error warning;
  snprintf(text, sizeof text,
           "{:process 1 :type :invoke :f :write :value 1 :time %s}{:process 1 :type :ok :f :write :time %s}"
           "{:process 2 :type :invoke :f :read :time %s}{:process 2 :type :ok :f :read :time %s}",
           times[0], times[1], times[2], times[3]);
  return parse(text, strlen(text), &warning, error);
}

Test(times, only_usable_times_are_checked) {
  static const struct {
    const char *times[4];
    int result;
  } cases[] = {
      {{"10", "11", "1", "2"}, ERR_BAD_INPUT},
      {{"1", "10", "2", "11"}, ERR_BAD_INPUT}, /* Both lines were written when the response arrived. */
      {{"10", "20", "19", "30"}, 0},
      {{"10", "11", "1", "nil"}, ERR_BAD_INPUT},
      {{"\"10\"", "\"11\"", "\"01\"", "\"02\""}, ERR_BAD_INPUT},
      {{":d", ":c", ":b", ":a"}, 0},
      {{"5", "5", "5", "5"}, 0},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct error error = {0};
    cr_assert_eq(parse_times(cases[i].times, &error), cases[i].result, "%zu: %s", i, error.message);
  }
}
