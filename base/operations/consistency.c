#include "base/operations/consistency.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/operations/models.h"

static const struct {
  const char *name, *phrase;
} levels[] = {
    [CONSISTENCY_UNSPECIFIED] = {"linearizable", "linearizable"},
    [CONSISTENCY_LINEARIZABLE] = {"linearizable", "linearizable"},
    [CONSISTENCY_STALE] = {"stale:", "consistent at stale:"},
    [CONSISTENCY_WRITES] = {"writes", "consistent in writes alone"},
    [CONSISTENCY_ORDERED_SEQUENTIAL] = {"ordered-sequential", "ordered-sequential (keys checked separately)"},
    [CONSISTENCY_SEQUENTIAL] = {"sequential", "sequential (keys checked separately)"},
    [CONSISTENCY_EVENTUAL] = {"eventual", "eventually consistent"},
    [CONSISTENCY_BOUNDS] = {"bounds", "within the counter's bounds"},
    [CONSISTENCY_BALANCES] = {"balances", "consistent in its balances"},
    [CONSISTENCY_TOTALS] = {"totals", "consistent in its totals"},
    [CONSISTENCY_UNIQUE_IDS] = {"unique-ids", "free of duplicate ids"},
    [CONSISTENCY_RULES] = {"rules", "within its rules"},
    [CONSISTENCY_LOG] = {"log", "a correct log"},
    [CONSISTENCY_OF_TRANSACTIONS] = {"read-uncommitted", "read uncommitted"},
    {"strong-session-read-uncommitted", "read uncommitted in session order"},
    {"strong-read-uncommitted", "read uncommitted in real time"},
    {"read-committed", "read committed"},
    {"strong-session-read-committed", "read committed in session order"},
    {"strong-read-committed", "read committed in real time"},
    {"snapshot-isolation", "snapshot isolated"},
    {"strong-session-snapshot-isolation", "snapshot isolated in session order"},
    {"strong-snapshot-isolation", "snapshot isolated in real time"},
    {"serializable", "serializable"},
    {"strong-session-serializable", "serializable in session order"},
    {"strict-serializable", "strictly serializable"},
};
static_assert(ARRAY_SIZE(levels) == CONSISTENCY_OF_TRANSACTIONS + TRANSACTION_LEVELS,
              "each level has a name");

enum isolation consistency_isolation(struct consistency consistency) {
  assert(consistency_is_of_transactions(consistency));
  return (consistency.level - CONSISTENCY_OF_TRANSACTIONS) / TRANSACTION_ORDERS;
}

enum transaction_order consistency_order(struct consistency consistency) {
  assert(consistency_is_of_transactions(consistency));
  return (consistency.level - CONSISTENCY_OF_TRANSACTIONS) % TRANSACTION_ORDERS;
}

bool consistency_allows_stale_reads(struct consistency consistency) {
  if (!consistency_is_of_transactions(consistency))
    return consistency_is_weak(consistency) && consistency.level != CONSISTENCY_BOUNDS &&
           consistency.level != CONSISTENCY_LOG;
  return consistency_order(consistency) != ORDER_OF_TIME ||
         consistency_isolation(consistency) <= ISOLATION_READ_COMMITTED;
}

/* Requires a unit, because a bound in the wrong one would pass almost any history. */
static int parse_bound(const char *source, const char *name, struct consistency *consistency,
                       struct error *error) {
  int64_t bound_ns = 0;
  const struct flag flag = {
      .name = "", .kind = FLAG_DURATION, .target = &bound_ns, .high = (double)STALE_BOUND_MAX_NS};
  const char *colon = name + strlen("stale");
  const bool has_unit = isalpha((unsigned char)name[strlen(name) - 1]);
  if (*colon != ':' || flag_assign(&flag, colon + 1, NULL) != 0 || (bound_ns > 0 && !has_unit))
    return error_set(error, ERR_BAD_INPUT,
                     "%s: '%s' needs a bound of at most 24h with a unit, as in stale:2s or stale:500ms",
                     source, name);
  *consistency = (struct consistency){bound_ns > 0 ? CONSISTENCY_STALE : CONSISTENCY_LINEARIZABLE, bound_ns};
  return 0;
}

int consistency_parse(const char *source, struct text name, struct consistency *consistency,
                      struct error *error) {
  char word[64];
  snprintf(word, sizeof word, "%.*s", (int)name.size, name.data);
  if (strlen(word) == name.size && strncmp(word, "stale", strlen("stale")) == 0)
    return parse_bound(source, word, consistency, error);
  if (text_equal(name, text_of("repeatable-read")))
    return error_set(
        error, ERR_BAD_INPUT,
        "%s: repeatable-read has several meanings; use serializable for Elle's, snapshot-isolation "
        "for PostgreSQL's, or read-committed for that of MySQL and MariaDB",
        source);
  if (text_equal(name, text_of("strong-serializable")))
    name = text_of("strict-serializable");
  for (size_t level = CONSISTENCY_LINEARIZABLE; level < ARRAY_SIZE(levels); level++)
    if (text_equal(name, text_of(levels[level].name))) {
      *consistency = (struct consistency){.level = (enum consistency_level)level};
      return 0;
    }
  return error_set(error, ERR_BAD_INPUT, "%s: unknown level '%s'; expected " CONSISTENCY_NAMES, source, word);
}

static bool has_reads(const struct model_entry *model) {
  for (const struct function *function = model->functions; function->name; function++)
    if (function->effect == EFFECT_NONE)
      return true;
  return false;
}

/* Returns the models that a level of invariants needs, or NULL if `kind` is one of them. */
static const char *missing_models(enum consistency_level level, enum object_kind kind) {
  if (level == CONSISTENCY_EVENTUAL)
    return kind == OBJECT_SET || kind == OBJECT_COUNTER ? NULL : "set or counter";
  if (level == CONSISTENCY_LOG)
    return "log or at-least-once-log";
  if (level == CONSISTENCY_BOUNDS)
    return kind == OBJECT_COUNTER ? NULL : "counter";
  if (level == CONSISTENCY_UNIQUE_IDS)
    return kind == OBJECT_IDS ? NULL : "unique-ids";
  return kind == OBJECT_BANK ? NULL : "bank";
}

int consistency_check_model(struct consistency consistency, const char *model, struct error *error) {
  const struct model_entry *traits = model_traits(text_of(model));
  if (consistency.level == CONSISTENCY_RULES)
    return model_is_program(text_of(model))
               ? 0
               : error_set(
                     error, ERR_BAD_INPUT,
                     "the level rules is for calls that no model judges, so it excludes the model %s; omit one of them",
                     model);
  if (family_of(traits)->only_level == CONSISTENCY_LOG)
    return consistency.level == CONSISTENCY_UNSPECIFIED || consistency.level == CONSISTENCY_LOG
               ? 0
               : error_set(
                     error, ERR_BAD_INPUT,
                     "the level %s is not defined for logs, whose polls may always lag; use the level log",
                     consistency_name(consistency).text);
  if (family_of(traits)->has_isolation &&
      (!consistency_is_weak(consistency) || consistency_is_of_transactions(consistency)))
    return 0;
  if (family_of(traits)->has_isolation)
    return error_set(error, ERR_BAD_INPUT,
                     "the level %s is not defined for transactions; use " ISOLATION_NAMES,
                     consistency_name(consistency).text);
  if (traits->kind == OBJECT_BANK && consistency.level != CONSISTENCY_BALANCES &&
      consistency.level != CONSISTENCY_TOTALS)
    return error_set(error, ERR_BAD_INPUT,
                     "the level %s is not defined for the model bank; use the level balances or totals",
                     consistency_name(consistency).text);
  if (traits->kind == OBJECT_IDS)
    return consistency.level == CONSISTENCY_UNIQUE_IDS
               ? 0
               : error_set(error, ERR_BAD_INPUT,
                           "the level %s is not defined for the model unique-ids; use the level unique-ids",
                           consistency_name(consistency).text);
  if (consistency_is_invariant(consistency) && missing_models(consistency.level, traits->kind))
    return error_set(
        error, ERR_BAD_INPUT, "the level %s needs the model %s, not %s; choose another level or model",
        consistency_name(consistency).text, missing_models(consistency.level, traits->kind), model);
  if (consistency_is_of_transactions(consistency))
    return error_set(
        error, ERR_BAD_INPUT,
        "the level %s needs transactions (the model list-append or rw-register), not %s; use the level linearizable",
        consistency_name(consistency).text, model);
  if (consistency_is_weak(consistency) && traits->functions && !has_reads(traits))
    return error_set(error, ERR_BAD_INPUT,
                     "the level %s relaxes reads, and the model %s has none; use the level linearizable",
                     consistency_name(consistency).text, model);
  if (consistency_has_sessions(consistency) && !traits->is_register)
    return error_set(
        error, ERR_BAD_INPUT,
        "the level %s needs the model register, cas-register, key-value or s3, not %s; use the level stale:TIME or writes",
        consistency_name(consistency).text, model);
  return 0;
}

int consistency_check_models(struct consistency consistency, const struct words *models,
                             struct error *error) {
  for (size_t i = 0; i < models->count; i++)
    if ((models->count == 1 || !model_own_level(model_traits(text_of(models->items[i])))) &&
        consistency_check_model(consistency, models->items[i], error) != 0)
      return ERR_BAD_INPUT;
  return 0;
}

static struct consistency_text with_bound(const char *words, int64_t bound_ns, const char *space) {
  static const char *const units[] = {"s", "ms", "us", "ns"};
  struct consistency_text out;
  size_t unit = 0;
  int64_t unit_ns = NS_PER_S;
  assert(bound_ns >= 0 && bound_ns <= STALE_BOUND_MAX_NS);
  for (; unit + 1 < ARRAY_SIZE(units) && bound_ns < unit_ns; unit++)
    unit_ns /= 1000;
  if (bound_ns == 0)
    snprintf(out.text, sizeof out.text, "%s", words);
  else
    snprintf(out.text, sizeof out.text, "%s%.14g%s%s", words, (double)bound_ns / (double)unit_ns, space,
             units[unit]);
  return out;
}

struct consistency_text consistency_name(struct consistency consistency) {
  return with_bound(levels[consistency.level].name, consistency.bound_ns, "");
}

struct consistency_text consistency_bound(int64_t bound_ns) {
  return with_bound("", bound_ns, " ");
}

struct consistency_text consistency_phrase(struct consistency consistency) {
  return with_bound(levels[consistency.level].phrase, consistency.bound_ns, "");
}

struct consistency_text consistency_headline(struct consistency consistency) {
  struct consistency_text out = consistency_phrase(consistency);
  out.text[0] = (char)toupper((unsigned char)out.text[0]);
  return out;
}
