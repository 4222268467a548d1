#include "histories/values/etcd_operation.h"

#include "histories/canonical.h"
#include "histories/jscan.h"

#define SEE_MANUAL "; see docs/reference/etcd-model.md"

/* A malformed part sets `is_wrong` and gives a default. */
struct etcd_parser {
  struct history *texts;
  struct bytes scratch;
  bool is_wrong;
};

static int64_t take_signed(struct etcd_parser *parser, struct text json, int64_t otherwise) {
  if (spells_null(json))
    return otherwise;
  bytes_clear(&parser->scratch);
  canonical_append(json, &parser->scratch);
  bytes_append_u8(&parser->scratch, 0);
  struct jscan scanner = jscan_make((const char *)parser->scratch.data, parser->scratch.size - 1);
  parser->is_wrong |= !jscan_signed(&scanner, &otherwise);
  return otherwise;
}

/* Leaves room for counting on. */
static int64_t take_count(struct etcd_parser *parser, struct text json, int64_t otherwise) {
  const int64_t count = take_signed(parser, json, otherwise);
  parser->is_wrong |= !spells_null(json) && (count < 0 || count > INT64_MAX / 2);
  return count;
}

static struct text take_value(struct etcd_parser *parser, struct text json) {
  if (spells_null(json))
    return (struct text){0};
  bytes_clear(&parser->scratch);
  canonical_append(json, &parser->scratch);
  return history_text(parser->texts, (const char *)parser->scratch.data, parser->scratch.size);
}

static struct text take_key(struct etcd_parser *parser, struct text json) {
  parser->is_wrong |= !json.data || *json.data != '"';
  return take_value(parser, json);
}

typedef void take_item(struct etcd_parser *parser, struct text json, void *item);

/* Returns an array of items of `size` bytes, or NULL if the list is absent. */
static void *take_list(struct etcd_parser *parser, struct text json, take_item *take, size_t size,
                       size_t *count) {
  if (spells_null(json))
    return NULL;
  struct jscan list = jscan_make(json.data, json.size);
  struct bytes items = {0};
  jscan_begin_array(&list);
  for (struct text item; jscan_next_element(&list) && jscan_skip(&list, &item); items.size += size)
    take(parser, item, bytes_reserve(&items, size));
  parser->is_wrong |= list.problem != NULL;
  void *all = history_allocate(parser->texts, items.size + 1);
  if (items.size > 0)
    memcpy(all, items.data, items.size);
  *count = items.size / size;
  bytes_free(&items);
  return all;
}

/* Declares `found`, with the members of the object `json` in the order of the given names. */
#define TAKE_MEMBERS(json, ...)                                                                              \
  static const char *const names[] = {__VA_ARGS__};                                                          \
  struct text found[ARRAY_SIZE(names)];                                                                      \
  parser->is_wrong |=                                                                                        \
      !jscan_members(spells_null(json) ? text_of("{}") : (json), names, ARRAY_SIZE(names), found)

/* ---- Arguments ---- */

static void take_condition(struct etcd_parser *parser, struct text json, void *condition) {
  enum { KEY, MOD_REVISION, VERSION };
  TAKE_MEMBERS(json, "key", "mod_revision", "version");
  const bool is_of_version = !spells_null(found[VERSION]);
  parser->is_wrong |= is_of_version != spells_null(found[MOD_REVISION]);
  *(struct etcd_condition *)condition =
      (struct etcd_condition){take_key(parser, found[KEY]), is_of_version,
                              take_signed(parser, found[is_of_version ? VERSION : MOD_REVISION], 0)};
}

/* Returns the revision to read. */
static int64_t take_step_at(struct etcd_parser *parser, struct text json, struct etcd_step *step) {
  enum {
    GET = ETCD_STEP_GET,
    PUT = ETCD_STEP_PUT,
    DELETE = ETCD_STEP_DELETE,
    END,
    LIMIT,
    REVISION,
    VALUE,
    LEASE
  };
  static const unsigned owners[] = {GET, PUT, DELETE, GET, GET, GET, PUT, PUT};
  TAKE_MEMBERS(json, "get", "put", "delete", "end", "limit", "revision", "value", "lease");
  *step = (struct etcd_step){.value = take_value(parser, found[VALUE]),
                             .limit = take_count(parser, found[LIMIT], 0),
                             .lease = take_signed(parser, found[LEASE], 0)};
  while (step->kind < ETCD_STEP_DELETE && !found[step->kind].data)
    step->kind++;
  for (size_t i = 0; i < ARRAY_SIZE(owners); i++)
    parser->is_wrong |= found[i].data && owners[i] != step->kind;
  parser->is_wrong |= step->kind == ETCD_STEP_PUT && !step->value.data;
  step->key = take_key(parser, found[step->kind]);
  if (!spells_zero(found[END]))
    step->end = take_key(parser, found[END]);
  return take_count(parser, found[REVISION], 0);
}

static void take_step(struct etcd_parser *parser, struct text json, void *step) {
  if (take_step_at(parser, json, step) != 0)
    parser->is_wrong = true;
}

static void take_transaction(struct etcd_parser *parser, struct text json, struct etcd_operation *operation) {
  enum { ELSE, THEN, IF };
  TAKE_MEMBERS(json, "else", "then", "if");
  operation->conditions = take_list(parser, found[IF], take_condition, sizeof(struct etcd_condition),
                                    &operation->condition_count);
  for (size_t i = ELSE; i <= THEN; i++)
    operation->branches[i].all =
        take_list(parser, found[i], take_step, sizeof(struct etcd_step), &operation->branches[i].count);
}

/* ---- Results ---- */

static void take_pair(struct etcd_parser *parser, struct text json, void *pair) {
  struct text items[5] = {{0}};
  struct jscan list = jscan_make(json.data, json.size);
  jscan_begin_array(&list);
  for (size_t i = 0; jscan_next_element(&list) && i < ARRAY_SIZE(items); i++)
    jscan_skip(&list, &items[i]);
  parser->is_wrong |= !jscan_end(&list);
  *(struct etcd_pair *)pair = (struct etcd_pair){
      take_key(parser, items[0]), take_value(parser, items[1]), take_count(parser, items[2], ETCD_OMITTED),
      take_count(parser, items[3], ETCD_OMITTED), take_signed(parser, items[4], 0)};
}

/* Returns the revision of the result. */
static int64_t take_result_at(struct etcd_parser *parser, struct text json, struct etcd_step_result *result) {
  enum { COUNT, DELETED, KVS, REVISION };
  TAKE_MEMBERS(json, "count", "deleted", "kvs", "revision");
  *result = (struct etcd_step_result){take_count(parser, found[COUNT], ETCD_OMITTED),
                                      take_count(parser, found[DELETED], ETCD_OMITTED)};
  result->pairs = take_list(parser, found[KVS], take_pair, sizeof *result->pairs, &result->pair_count);
  for (size_t i = 0; i < result->pair_count; i++)
    parser->is_wrong |= result->pairs[i].lease != 0;
  return take_count(parser, found[REVISION], ETCD_OMITTED);
}

static void take_result(struct etcd_parser *parser, struct text json, void *result) {
  if (take_result_at(parser, json, result) != ETCD_OMITTED)
    parser->is_wrong = true;
}

static void take_response(struct etcd_parser *parser, struct text json, struct etcd_operation *operation) {
  enum { REVISION, SUCCEEDED, RESULTS };
  TAKE_MEMBERS(json, "revision", "succeeded", "results");
  operation->revision = take_count(parser, found[REVISION], ETCD_OMITTED);
  operation->results =
      take_list(parser, found[RESULTS], take_result, sizeof *operation->results, &operation->result_count);
  operation->succeeded = !text_equal(found[SUCCEEDED], text_of("false"));
  parser->is_wrong |= !spells_null(found[SUCCEEDED]) && !spells_flag(found[SUCCEEDED]);
  if (!operation->results && spells_flag(found[SUCCEEDED])) {
    operation->result_count = operation->branches[operation->succeeded].count;
    operation->results =
        history_allocate(parser->texts, (operation->result_count + 1) * sizeof *operation->results);
    for (size_t i = 0; i < operation->result_count; i++)
      operation->results[i] = (struct etcd_step_result){ETCD_OMITTED, ETCD_OMITTED};
  }
  parser->is_wrong |= operation->results && operation->function != ETCD_OP_TXN;
}

static struct etcd_step_result *only_result(struct etcd_parser *parser, struct etcd_operation *operation) {
  operation->results = history_allocate(parser->texts, sizeof *operation->results);
  *operation->results = (struct etcd_step_result){0};
  operation->result_count = 1;
  return operation->results;
}

static void take_lease(struct etcd_parser *parser, struct text json, void *lease) {
  *(int64_t *)lease = take_signed(parser, json, 0);
}

static void take_state(struct etcd_parser *parser, struct text json, struct etcd_operation *state) {
  enum { REVISION, COMPACTED, LEASES, KVS };
  TAKE_MEMBERS(json, "revision", "compacted", "leases", "kvs");
  struct etcd_step_result *all = only_result(parser, state);
  state->revision = take_count(parser, found[REVISION], 1);
  state->argument = take_signed(parser, found[COMPACTED], -1);
  parser->is_wrong |= state->argument < -1 || state->argument > state->revision;
  state->leases = take_list(parser, found[LEASES], take_lease, sizeof *state->leases, &state->lease_count);
  all->pairs = take_list(parser, found[KVS], take_pair, sizeof *all->pairs, &all->pair_count);
  for (size_t i = 0; i < all->pair_count; i++) {
    const struct etcd_pair *pair = &all->pairs[i];
    parser->is_wrong |= !pair->value.data || pair->version < 1 || pair->mod_revision < 1 ||
                        pair->mod_revision > state->revision;
  }
}

/* Returns the format to show if the call is malformed. */
static const char *take_call(struct etcd_parser *parser, struct text argument, struct text result,
                             struct etcd_operation *operation) {
  struct etcd_steps *steps = &operation->branches[true];
  switch (operation->function) {
  case ETCD_OP_STATE:
    take_state(parser, argument, operation);
    return "a state of etcd must be like {\"revision\":3,\"kvs\":[[\"a\",\"x\",3,2]]}" SEE_MANUAL;
  case ETCD_OP_RANGE:
    *steps = (struct etcd_steps){history_allocate(parser->texts, sizeof *steps->all), 1};
    operation->argument = take_step_at(parser, argument, steps->all);
    parser->is_wrong |= steps->all->kind != ETCD_STEP_GET;
    if (result.data)
      operation->revision = take_result_at(parser, result, only_result(parser, operation));
    return "a range must be like {\"get\":\"a\"} and return {\"revision\":3,\"kvs\":[[\"a\",\"x\",3,2]]}" SEE_MANUAL;
  case ETCD_OP_TXN:
    take_transaction(parser, argument, operation);
    take_response(parser, result, operation);
    return "a txn must be like {\"then\":[{\"put\":\"a\",\"value\":\"x\"}]} and return {\"revision\":3,\"results\":[{}]}" SEE_MANUAL;
  case ETCD_OP_COMPACT:
    operation->argument = take_count(parser, argument, 0);
    parser->is_wrong |= spells_null(argument);
    return "the \"value\" of a compact must be a revision";
  default:
    operation->argument = take_signed(parser, argument, 0);
    parser->is_wrong |= spells_null(argument);
    take_response(parser, result, operation);
    return "a grant or revoke must have a lease as its \"value\", and return {\"revision\":3}" SEE_MANUAL;
  }
}

const char *etcd_operation_parse(struct history *texts, enum etcd_function function, struct text argument,
                                 struct text result, struct etcd_operation *operation) {
  struct etcd_parser parser = {.texts = texts};
  *operation = (struct etcd_operation){.function = function, .revision = ETCD_OMITTED, .succeeded = true};
  const char *format = take_call(&parser, argument, result, operation);
  const bool needs_revision = result.data && function != ETCD_OP_COMPACT && function != ETCD_OP_GRANT;
  bytes_free(&parser.scratch);
  return parser.is_wrong || (needs_revision && operation->revision == ETCD_OMITTED) ? format : NULL;
}
