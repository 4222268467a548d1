/* plan_json.c: reads and writes plans as JSON files, which can be stored, edited and run again.
 *
 *   {"plan": 2, "seed": 7, "nodes": 3, …, "weather": {"loss": 0.01, …},
 *    "faults": [{"fault": "partition-primary", "targets": "primary", "at_ns": 5000000000,
 *                "for_ns": 2000000000, "draw": 1}, …],
 *    "omitted": [0, [3, 17], …]}
 *
 * Faults are schedule entries (nemesis/schedule/script.h). The other members are named like the fields of
 * struct plan. All are required, except those that older plans lack. Unknown members are errors and all
 * values are checked, so any plan that can be read can be run. A range of omitted operations is [first,
 * last]. */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/formats/formats.h"
#include "simulator/plan/plan.h"
#include "workloads/workloads.h"

/* ---- Writing ---- */

/* jansson's integers are signed, so values above INT64_MAX are written as strings. */
static json_t *whole_number(uint64_t value) {
  char text[24];
  if (value <= INT64_MAX)
    return json_integer((json_int_t)value);
  snprintf(text, sizeof text, "%" PRIu64, value);
  return json_string(text);
}

static void write_members(json_t *object, const void *base, const struct parameter *members, size_t count) {
  for (size_t i = 0; i < count; i++) {
    const void *at = (const char *)base + members[i].offset;
    json_t *value;
    switch (members[i].type) {
    case PARAMETER_U64:
      value = whole_number(*(const uint64_t *)at);
      break;
    case PARAMETER_I64:
      value = json_integer((json_int_t) * (const int64_t *)at);
      break;
    case PARAMETER_BOOL:
      value = json_integer(*(const bool *)at);
      break;
    case PARAMETER_UNSIGNED:
      value = json_integer((json_int_t) * (const unsigned *)at);
      break;
    default:
      value = json_real(*(const double *)at);
    }
    json_object_set_new(object, members[i].name, value);
  }
}

static json_t *write_environment(const struct plan *plan) {
  json_t *object = json_object(), *drift = json_array();
  write_members(object, &plan->environment, environment_parameters, environment_parameter_count);
  for (size_t i = 0; i < plan->nodes; i++)
    json_array_append_new(drift, json_real(plan->environment.clock_drift[i]));
  json_object_set_new(object, "clock_drift", drift);
  return object;
}

/* Returns a JSON object of the limits that the plan overrides, which are the nonzero ones. */
static json_t *write_limits(const struct plan *plan) {
  json_t *object = json_object();
  for (size_t i = 0; i < limit_parameter_count; i++)
    if (parameter_get(&limit_parameters[i], &plan->limits) != 0)
      write_members(object, &plan->limits, &limit_parameters[i], 1);
  return object;
}

static json_t *write_faults(const struct plan *plan) {
  json_t *faults = json_array();
  for (size_t i = 0; i < plan->fault_count; i++)
    json_array_append_new(faults, script_write_entry(&plan->faults[i], plan->nodes));
  return faults;
}

static json_t *write_omitted(const struct plan *plan) {
  json_t *omitted = json_array();
  for (size_t i = 0, next; i < plan->omitted_count; i = next) {
    next = i + 1;
    while (next < plan->omitted_count && plan->omitted[next] == plan->omitted[next - 1] + 1)
      next++;
    json_t *first = whole_number(plan->omitted[i]);
    if (next - i > 1)
      first = json_pack("[oo]", first, whole_number(plan->omitted[next - 1]));
    json_array_append_new(omitted, first);
  }
  return omitted;
}

int plan_encode(const struct plan *plan, struct bytes *text, struct error *error) {
  json_t *object = json_object();
  json_object_set_new(object, "plan", json_integer(stored_number(STORED_PLAN)));
  json_object_set_new(object, "seed", whole_number(plan->seed));
  write_members(object, plan, plan_parameters, plan_parameter_count);
  json_object_set_new(object, "workload", json_string(plan->workload));
  json_object_set_new(object, "limits", write_limits(plan));
  json_object_set_new(object, "weather", write_environment(plan));
  json_object_set_new(object, "faults", write_faults(plan));
  json_object_set_new(object, "omitted", write_omitted(plan));
  char *encoded = json_dumps(object, JSON_INDENT(1) | JSON_REAL_PRECISION(17));
  json_decref(object);
  if (!encoded)
    return error_set(error, ERR_BAD_INPUT, "the plan contains a number that JSON cannot represent");
  bytes_append_format(text, "%s\n", encoded);
  free(encoded);
  return 0;
}

int plan_write(const struct plan *plan, const char *path, struct error *error) {
  struct bytes text = {0};
  int status = plan_encode(plan, &text, error);
  if (status == 0)
    status = file_replace(path, text.data, text.size, error);
  bytes_free(&text);
  return status;
}

/* ---- Reading ---- */

struct plan_reader {
  const char *path;
  char place[64]; /* prefix for messages, e.g. "weather." */
  struct error *error;
  int status;
};

/* Records an error about a member, unless there is an earlier one. Always returns false. */
__attribute__((format(printf, 3, 4))) static bool reject(struct plan_reader *reader, const char *member,
                                                         const char *format, ...) {
  char text[500];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  if (reader->status == 0)
    reader->status =
        error_set(reader->error, ERR_BAD_INPUT, "%s: %s%s: %s", reader->path, reader->place, member, text);
  return false;
}

/* Removes a member from the object and returns it, so that only unknown members remain at the end. The caller
 * must call json_decref(). */
static json_t *take(struct plan_reader *reader, json_t *object, const char *name) {
  json_t *value = json_incref(json_object_get(object, name));
  if (!value)
    reject(reader, name, "it is missing; see the plans in simulator/corpus for examples");
  else
    json_object_del(object, name);
  return value;
}

static void reject_unknown_members(struct plan_reader *reader, const json_t *object) {
  void *first = json_object_iter((json_t *)(uintptr_t)object);
  if (first)
    reject(reader, json_object_iter_key(first), "unknown member; correct its name or remove it");
}

static bool to_whole_number(const json_t *value, uint64_t *number) {
  if (json_is_integer(value) && json_integer_value(value) >= 0) {
    *number = (uint64_t)json_integer_value(value);
    return true;
  }
  const char *text = json_string_value(value);
  if (!text || text[0] < '0' || text[0] > '9' || strlen(text) > 20)
    return false;
  char *end;
  errno = 0;
  *number = strtoull(text, &end, 10);
  return *end == '\0' && errno == 0;
}

static uint64_t take_whole_number(struct plan_reader *reader, json_t *object, const char *name) {
  json_t *value = take(reader, object, name);
  uint64_t number = 0;
  if (value && !to_whole_number(value, &number))
    reject(reader, name, "it must be a whole number below 2^64, in quotes if it is 2^63 or more");
  json_decref(value);
  return number;
}

static void take_members(struct plan_reader *reader, json_t *object, void *base,
                         const struct parameter *members, size_t count) {
  for (size_t i = 0; i < count; i++) {
    const struct parameter *member = &members[i];
    if (member->optional && !json_object_get(object, member->name))
      continue;
    json_t *value = take(reader, object, member->name);
    const double number = value ? json_number_value(value) : 0;
    const bool fits = member->type == PARAMETER_DOUBLE ? json_is_number(value) : json_is_integer(value);
    if (value && (!fits || !(number >= member->low && number <= member->high)))
      reject(reader, member->name, "it must be a %s from %.15g to %.15g",
             member->type == PARAMETER_DOUBLE ? "number" : "whole number", member->low, member->high);
    else if (value)
      parameter_set(member, base, number);
    json_decref(value);
  }
}

/* Like take(), for a member that must be an object or an array. Returns NULL if it is missing or has another
 * type. */
static json_t *take_part(struct plan_reader *reader, json_t *object, const char *name, json_type type) {
  json_t *value = take(reader, object, name);
  if (!value || json_typeof(value) == type)
    return value;
  reject(reader, name, "it must be an %s", type == JSON_OBJECT ? "object" : "array");
  json_decref(value);
  return NULL;
}

static void read_environment(struct plan_reader *reader, json_t *plan_object, struct plan *plan) {
  json_t *object = take_part(reader, plan_object, "weather", JSON_OBJECT);
  if (!object)
    return;
  snprintf(reader->place, sizeof reader->place, "weather.");
  take_members(reader, object, &plan->environment, environment_parameters, environment_parameter_count);
  json_t *drift = take_part(reader, object, "clock_drift", JSON_ARRAY);
  if (drift && json_array_size(drift) != plan->nodes)
    reject(reader, "clock_drift", "it must hold a number for each of the %zu nodes", plan->nodes);
  for (size_t i = 0; drift && i < json_array_size(drift) && i < SIMULATOR_NODES_MAX; i++) {
    const json_t *value = json_array_get(drift, i);
    plan->environment.clock_drift[i] = json_number_value(value);
    if (!json_is_number(value) || !(fabs(plan->environment.clock_drift[i]) <= 0.9))
      reject(reader, "clock_drift", "its numbers must be from -0.9 to 0.9");
  }
  json_decref(drift);
  reject_unknown_members(reader, object);
  json_decref(object);
  reader->place[0] = '\0';
}

static void read_limits(struct plan_reader *reader, json_t *plan_object, struct plan *plan) {
  json_t *object = take_part(reader, plan_object, "limits", JSON_OBJECT);
  if (!object)
    return;
  snprintf(reader->place, sizeof reader->place, "limits.");
  take_members(reader, object, &plan->limits, limit_parameters, limit_parameter_count);
  reject_unknown_members(reader, object);
  json_decref(object);
  reader->place[0] = '\0';
}

static void read_faults(struct plan_reader *reader, json_t *plan_object, struct plan *plan) {
  json_t *list = take_part(reader, plan_object, "faults", JSON_ARRAY);
  struct script script = {0};
  if (reader->status == 0)
    reader->status = script_read_entries(list, reader->path, plan->nodes, &script, reader->error);
  json_decref(list);
  plan->faults = script.entries;
  plan->fault_count = script.count;
  for (size_t i = 0; i < script.count && reader->status == 0; i++) {
    struct planned_fault *fault = &plan->faults[i];
    const enum fault_kind kind = fault_kind_modelled(fault->kind);
    fault->scripted = false;
    fault->at_ns = fault->at_ns < 0 ? 0 : fault->at_ns;
    fault->for_ns = fault->for_ns == DURATION_UNTIL_END ? plan->duration_ns : fault->for_ns;
    fault->kind = kind;
    if (kind == FAULT_KINDS_MODELLED || fault->on.is_log)
      reader->status = error_set(reader->error, ERR_BAD_INPUT,
                                 "%s: fault %zu: the simulator does not support %s", reader->path, i + 1,
                                 fault->on.is_log ? "the trigger log" : fault->fault->description.name);
  }
  plan_sort_faults(plan);
}

static void read_omitted(struct plan_reader *reader, json_t *plan_object, struct plan *plan) {
  json_t *list = take_part(reader, plan_object, "omitted", JSON_ARRAY);
  uint64_t next = 0;
  for (size_t i = 0; list && i < json_array_size(list) && reader->status == 0; i++) {
    const json_t *item = json_array_get(list, i);
    const bool range = json_is_array(item) && json_array_size(item) == 2;
    uint64_t first, last;
    if (!to_whole_number(range ? json_array_get(item, 0) : item, &first) ||
        !to_whole_number(range ? json_array_get(item, 1) : item, &last)) {
      reject(reader, "omitted", "its items must be whole numbers, or [first, last]");
    } else if (first < next || last < first || last >= plan->operations) {
      reject(reader, "omitted", "its numbers must ascend and be below %" PRIu64 ", the number of operations",
             plan->operations);
    } else {
      plan->omitted =
          xrealloc(plan->omitted, (plan->omitted_count + (size_t)(last - first) + 1) * sizeof *plan->omitted);
      for (next = first; next <= last; next++)
        plan->omitted[plan->omitted_count++] = next;
    }
  }
  json_decref(list);
}

static void read_plan(struct plan_reader *reader, json_t *object, struct plan *plan) {
  if (stored_upgrade(STORED_PLAN, reader->path, object, reader->error) != 0)
    reader->status = ERR_BAD_INPUT;
  if (take_whole_number(reader, object, "plan") == 0)
    reject(reader, "plan", "it must be the number of the format, such as %d", stored_number(STORED_PLAN));
  plan->seed = take_whole_number(reader, object, "seed");
  take_members(reader, object, plan, plan_parameters, plan_parameter_count);
  if (plan->members == 0)
    plan->members = plan->nodes;
  struct error why;
  if (reader->status == 0 && plan_check_parameters(plan, &why) != 0)
    reader->status = error_set(reader->error, ERR_BAD_INPUT, "%s: %s", reader->path, why.message);
  json_t *workload = take(reader, object, "workload");
  plan->workload = json_is_string(workload) ? plan_workload(json_string_value(workload)) : NULL;
  if (workload && !plan->workload)
    reject(reader, "workload", "it must be one of %s", workload_list_names());
  json_decref(workload);
  if (reader->status == 0 && json_object_get(object, "limits"))
    read_limits(reader, object, plan);
  if (reader->status == 0)
    read_environment(reader, object, plan);
  if (reader->status == 0)
    read_faults(reader, object, plan);
  if (reader->status == 0)
    read_omitted(reader, object, plan);
  reject_unknown_members(reader, object);
}

int plan_decode(const void *text, size_t size, const char *path, struct plan *plan, struct error *error) {
  struct plan_reader reader = {.path = path, .error = error};
  json_error_t why;
  *plan = (struct plan){0};
  const size_t mark = text_mark_size(text_make(text, size));
  json_t *object = json_loadb((const char *)text + mark, size - mark, JSON_REJECT_DUPLICATES, &why);
  if (!json_is_object(object))
    reader.status = error_set(error, ERR_BAD_INPUT, "%s: line %d: it is not a plan: %s", path,
                              object ? 1 : why.line, object ? "one JSON object was expected" : why.text);
  else
    read_plan(&reader, object, plan);
  json_decref(object);
  if (reader.status != 0)
    plan_free(plan);
  return reader.status;
}

int plan_read(const char *path, struct plan *plan, struct error *error) {
  struct bytes content = {0};
  *plan = (struct plan){0};
  int status = file_read(path, &content, error);
  if (status == 0)
    status = plan_decode(content.size > 0 ? (const void *)content.data : "", content.size, path, plan, error);
  bytes_free(&content);
  return status;
}
