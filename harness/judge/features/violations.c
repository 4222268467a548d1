/* violations.c: see violations.h.
 *
 * The class of a key is the set of the features that its writes used, apart from a plain put. Classes are
 * checked one by one, smallest first. One that contains a failed class is skipped, because it would show the
 * same defect. Each is checked in up to three stages: the writes, which only a condition can contradict; then
 * with get and head; then with listings. Omitting reads or whole keys never creates a violation. */
#include "harness/judge/features/violations.h"

#include <stdlib.h>

#include "harness/check/losses/losses.h"
#include "harness/common/document.h"

#define CLASSES (1u << FEATURE_COMBINED)
#define CONDITIONS (1u << FEATURE_SWAP | 1u << FEATURE_CREATE)
#define READS (1u << FEATURE_PUT) /* Among the features of an operation, this stands for get and head. */
#define LISTINGS (1u << FEATURE_LIST)
#define STAGE_BUDGET_NS (3 * NS_PER_S)

struct key_class {
  uint64_t hash;
  unsigned features;
};

struct assignment {
  const struct run_evidence *evidence;
  struct feature_violations *found;
  uint32_t shapes[FEATURE_COMBINED];
  uint8_t *features, *classes; /* Of each operation, and of its key */
  bool is_used[CLASSES], has_failed[CLASSES];
};

static unsigned features_of(const struct assignment *assignment, const struct operation *operation) {
  const struct arguments request = operation_arguments(operation);
  const uint32_t shapes = shapes_of(&assignment->evidence->traffic->shapes, &request);
  unsigned features = 0;
  for (unsigned feature = 0; feature < FEATURE_COMBINED; feature++)
    features |= (unsigned)((shapes & assignment->shapes[feature]) != 0) << feature;
  return features;
}

static struct key_class *class_of(struct hash_table *keys, const struct operation *operation) {
  const struct text key = operation->arguments->key;
  return hash_table_add(keys, sizeof(struct key_class), checksum(key.data, key.size));
}

static void classify(struct assignment *assignment) {
  static const char *const names[FEATURE_COMBINED][2] = {{"get", "head"}, {"delete"},
                                                         {"list"},        {"cas:swap"},
                                                         {"cas:create"},  {"put:multipart", "cas:multipart"}};
  const struct history *history = assignment->evidence->history;
  struct hash_table keys = {0};
  for (size_t feature = 0; feature < FEATURE_COMBINED; feature++)
    for (size_t i = 0; i < ARRAY_SIZE(names[0]) && names[feature][i]; i++)
      assignment->shapes[feature] |= shape_named(&assignment->evidence->traffic->shapes, names[feature][i]);
  for (size_t i = 0; i < history->count; i++) {
    assignment->features[i] = (uint8_t)features_of(assignment, &history->operations[i]);
    class_of(&keys, &history->operations[i])->features |= assignment->features[i] & ~(READS | LISTINGS);
  }
  for (size_t i = 0; i < history->count; i++) {
    assignment->classes[i] = (uint8_t)class_of(&keys, &history->operations[i])->features;
    assignment->is_used[assignment->classes[i]] = true;
  }
  hash_table_free(&keys, sizeof(struct key_class));
}

/* Returns the feature among `wanted` that the counterexample uses last, or FEATURES. */
static enum feature last_feature(const struct assignment *assignment, const struct history *example,
                                 unsigned wanted) {
  for (size_t i = example ? example->count : 0; i-- > 0;) {
    const unsigned features = features_of(assignment, &example->operations[i]) & wanted;
    if (features != 0)
      return (enum feature)__builtin_ctz(features);
  }
  return FEATURES;
}

void violations_add(json_t *kinds, const char *anomaly, int64_t keys, const char *explanation) {
  for (size_t i = 0; i < json_array_size(kinds); i++) {
    json_t *kind = json_array_get(kinds, i);
    if (strcmp(document_string(kind, "anomaly", ""), anomaly) == 0) {
      document_set(kind, "keys", document_integer(kind, "keys", 0) + keys);
      return;
    }
  }
  char line[1000];
  text_format(line, sizeof line, "%.*s", (int)strcspn(explanation, "\n"), explanation);
  json_array_append_new(kinds, json_pack("{s:s, s:I, s:o}", "anomaly", anomaly, "keys", (json_int_t)keys,
                                         "explanation", document_text(line)));
}

static void assign_kind(struct assignment *assignment, enum feature feature, unsigned class, unsigned reads,
                        const struct anomaly_kind *kind) {
  const enum feature shown =
      last_feature(assignment, kind->counterexample, reads == 0 ? CONDITIONS : 1u << feature);
  struct feature_violations *found = &assignment->found[shown == FEATURES ? feature : shown];
  if (shown == FEATURES && assignment->has_failed[0]) {
    found->doubt = "its keys fail like those of put and get";
    return;
  }
  found->shared &= class;
  violations_add(found->kinds, kind->anomaly ?: "unnamed violation", kind->count, kind->explanation ?: "");
}

bool violations_find_losses(const struct run_evidence *evidence, const struct history *part,
                            struct feature_violations *found, bool is_explained) {
  json_t *losses = losses_count(part, evidence->timeline->final_read.began_ns);
  const int64_t lost = document_integer(losses, "lost", 0), wrong = losses_violations(losses);
  json_decref(losses);
  found->lost += lost;
  if (wrong > 0 && !is_explained) {
    found->shared = 0;
    violations_add(found->kinds, "wrong final read", wrong,
                   "the final read differs from what was acknowledged");
  }
  return wrong > 0;
}

struct history *violations_check(const struct run_evidence *evidence, const bool *keep,
                                 struct check_result *check, struct feature_violations *found) {
  struct history *part = history_subset(evidence->history, keep, NULL);
  part->conventions.is_of_run = true;
  const struct check_options options = {.time_budget_ns = STAGE_BUDGET_NS,
                                        .memory_budget = (uint64_t)evidence->settings->memory_budget,
                                        .threads = processor_count(),
                                        .minimise = true,
                                        .surveys = true};
  if (check_history(part, &options, check, NULL) != 0 || check->verdict == VERDICT_UNKNOWN ||
      check->verdict == VERDICT_VACUOUS)
    found->doubt = "the checker could not decide its keys";
  return part;
}

/* Checks the writes of a class with some of its reads, and blames `feature` for a violation. */
static bool stage_fails(struct assignment *assignment, unsigned class, unsigned reads, enum feature feature) {
  const struct run_evidence *evidence = assignment->evidence;
  bool *keep = xcalloc(evidence->history->count + 1, sizeof *keep);
  for (size_t i = 0; i < evidence->history->count; i++)
    keep[i] = assignment->classes[i] == class && !(assignment->features[i] & (READS | LISTINGS) & ~reads);
  struct check_result check = {0};
  struct history *part = violations_check(evidence, keep, &check, &assignment->found[feature]);
  bool fails = check.verdict == VERDICT_INVALID;
  assert(fails == (check.survey.count > 0));
  for (uint32_t i = 0; i < check.survey.count; i++)
    assign_kind(assignment, feature, class, reads, &check.survey.kinds[i]);
  if (reads == READS && evidence->losses)
    fails |= violations_find_losses(evidence, part, &assignment->found[feature], fails);
  check_result_free(&check);
  history_free(part);
  free(keep);
  return fails;
}

static void check_class(struct assignment *assignment, unsigned class) {
  bool *failed = assignment->has_failed;
  for (unsigned smaller = 1; smaller < class; smaller++)
    if ((smaller & class) == smaller && failed[smaller])
      return;
  enum feature own = FEATURE_COMBINED;
  if (__builtin_popcount(class) <= 1)
    own = class == 0 ? FEATURE_PUT : (enum feature)__builtin_ctz(class);
  /* If plain reads are wrong, use them only for the features that have no results of their own. */
  const bool uses_reads = !failed[0] || own == FEATURE_DELETE || own == FEATURE_MULTIPART;
  failed[class] = ((class & CONDITIONS) && stage_fails(assignment, class, 0, own)) ||
                  (uses_reads && stage_fails(assignment, class, READS, own));
  if (class == 0 || !failed[class])
    stage_fails(assignment, class, failed[0] ? LISTINGS : READS | LISTINGS, FEATURE_LIST);
}

void violations_assign(const struct run_evidence *evidence, struct feature_violations found[FEATURES]) {
  for (size_t feature = 0; feature < FEATURES; feature++)
    found[feature] = (struct feature_violations){json_array(), .shared = ~0u};
  if (evidence->check->verdict == VERDICT_VALID && losses_violations(evidence->losses) == 0)
    return;
  const size_t count = evidence->history->count;
  struct assignment assignment = {evidence, found, .features = xmalloc(count + 1),
                                  .classes = xmalloc(count + 1)};
  classify(&assignment);
  for (unsigned class = 0; class < CLASSES; class ++)
    if (assignment.is_used[class])
      check_class(&assignment, class);
  free(assignment.features);
  free(assignment.classes);
}
