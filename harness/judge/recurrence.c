#include "harness/judge/recurrence.h"

#include <math.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"

#define RECURRED_MIN 3
#define ASSUMED_RATE 0.2
/* A bug can be rarer on another commit or machine than where it was measured. */
#define CLEAN_MIN 8
#define STORED_TRIES_MAX 1000000000
#define KEY_BYTES 8

/* ---- Probabilities ---- */

double recurrence_assumed_rate(struct recurrence measured) {
  assert(measured.recurred >= 0 && measured.recurred <= measured.tries);
  if (measured.recurred >= RECURRED_MIN)
    return 0;
  return fmin(ASSUMED_RATE, fmax((double)measured.recurred, 1) / fmax(2 * (double)measured.tries, 1));
}

/* This is Fisher's exact test: if all tries have the same rate, whatever it is, how likely is it that the
 * recurrences all fall among the measured tries? */
double recurrence_risk(struct recurrence measured, int64_t clean) {
  const double assumed = recurrence_assumed_rate(measured);
  if (assumed > 0)
    return pow(1 - assumed, (double)clean);
  double risk = 1;
  for (int64_t i = 1; i <= clean; i++)
    risk *= (double)(measured.tries - measured.recurred + i) / (double)(measured.tries + i);
  return risk;
}

int64_t recurrence_tries_needed(struct recurrence measured, double risk) {
  int64_t clean = CLEAN_MIN;
  while (clean <= TRIES_MAX && recurrence_risk(measured, clean) > risk)
    clean++;
  return clean;
}

/* ---- The file ---- */

struct schedule_key {
  char text[2 * KEY_BYTES + 1];
};

/* The key depends on the contents, so an edited schedule has no measurement and a renamed one keeps its
 * own. */
static struct schedule_key key_of(const json_t *schedule) {
  unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
  struct schedule_key key;
  char *text = json_dumps(schedule, JSON_COMPACT | JSON_SORT_KEYS);
  if (text)
    SHA256((const unsigned char *)text, strlen(text), digest);
  for (size_t i = 0; i < KEY_BYTES; i++)
    snprintf(key.text + 2 * i, 3, "%02x", digest[i]);
  free(text);
  return key;
}

static int64_t count_of(const json_t *entry, const char *member) {
  const int64_t count = document_integer(entry, member, 0);
  return count >= 0 && count <= STORED_TRIES_MAX ? count : 0;
}

struct recurrence recurrence_find(const json_t *stored, const json_t *schedule) {
  const json_t *entry = json_object_get(stored, key_of(schedule).text);
  const struct recurrence found = {count_of(entry, "tries"), count_of(entry, "recurred")};
  return found.recurred <= found.tries ? found : (struct recurrence){0};
}

int recurrence_store(const char *run, const json_t *schedule, struct recurrence added, bool is_same_system,
                     struct error *error) {
  json_t *stored = json_object();
  json_object_update_new(stored, document_read_in(run, RECURRENCE_FILE, NULL));
  const struct schedule_key key = key_of(schedule);
  struct recurrence total = recurrence_find(stored, schedule);
  int status = 0;
  if (added.tries > 0 && (is_same_system || (added.recurred > 0 && total.recurred == 0))) {
    /* A fix need not change the version. Clean tries therefore count only once a later one has recurred. */
    int64_t pending = count_of(json_object_get(stored, key.text), "later_tries") + added.tries;
    if (added.recurred > 0 || total.recurred == 0) {
      total = (struct recurrence){total.tries + pending, total.recurred + added.recurred};
      pending = 0;
    }
    json_object_set_new(stored, key.text,
                        json_pack("{s:I, s:I, s:I}", "tries", (json_int_t)total.tries, "recurred",
                                  (json_int_t)total.recurred, "later_tries", (json_int_t)pending));
    status = document_write_in(run, RECURRENCE_FILE, stored, error);
  }
  json_decref(stored);
  return status;
}

/* The shrunk schedule wins unless it needs twice as many tries, because its tries are shorter. */
bool recurrence_prefers_shrunk(const json_t *stored, const json_t *recorded, const json_t *shrunk) {
  const double risk = 0.01;
  const struct recurrence whole = recurrence_find(stored, recorded), part = recurrence_find(stored, shrunk);
  return shrunk && part.recurred > 0 &&
         (whole.recurred == 0 ||
          recurrence_tries_needed(part, risk) <= 2 * recurrence_tries_needed(whole, risk));
}
