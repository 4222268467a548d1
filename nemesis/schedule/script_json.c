/* script_json.c: reads and writes schedule files. An unknown member is an error, unless its name
 * begins with '_'. */
#include <math.h>
#include <regex.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/formats/formats.h"
#include "nemesis/schedule/script/check.h"

#define DAY_NS (86400 * NS_PER_S)

/* The current position in the file, for error messages. */
struct script_place {
  const char *file; /* NULL if the entry comes from a user's command. */
  size_t number;    /* Entry number, from 1; 0 for the file as a whole. */
  size_t nodes;
  struct error *error;
};

static int parse_error(const struct script_place *place, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static int parse_error(const struct script_place *place, const char *format, ...) {
  char what[400], where[160];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(what, sizeof what, format, arguments);
  va_end(arguments);
  if (!place->file)
    return error_set(place->error, ERR_BAD_INPUT, "%s", what);
  if (place->number > 0)
    snprintf(where, sizeof where, "%s: fault %zu", shortened(place->file, 120), place->number);
  else
    snprintf(where, sizeof where, "%s", shortened(place->file, 140));
  return error_set(place->error, ERR_BAD_INPUT, "%s: %s", where, what);
}

/* ---- Values ---- */

/* Reads a time member such as "at_ms": 4000 or "at_ns": 4000000000. */
static int read_time(const struct script_place *place, const json_t *value, const char *member,
                     int64_t *out_ns) {
  const bool ms = strcmp(member + strlen(member) - 3, "_ms") == 0;
  const double time = json_number_value(value) * (double)(ms ? NS_PER_MS : 1);
  if (!(ms ? json_is_number(value) : json_is_integer(value)) || !(time >= 0) || time > (double)DAY_NS)
    return parse_error(place, "%s must be a number of %s between 0 and one day", member,
                       ms ? "milliseconds" : "nanoseconds");
  *out_ns = ms ? (int64_t)time : json_integer_value(value);
  return 0;
}

/* Reads an event such as {"election": 3} or "next-election". */
static int read_event(const struct script_place *place, const json_t *value, const char *member,
                      struct script_event *event) {
  /* "on" accepts every step; "until" accepts only an election. */
  const int steps = member[0] == 'o' ? STEPS : STEP_ELECTION + 1;
  for (int i = 0; i < steps && json_is_string(value); i++)
    if (strcmp(json_string_value(value), step_name((enum step)i)) == 0) {
      *event = (struct script_event){.set = true, .next = true, .step = (enum step)i};
      return 0;
    }
  void *iterator = json_object_iter((json_t *)value);
  const char *name = iterator ? json_object_iter_key(iterator) : "";
  const json_t *count = iterator ? json_object_iter_value(iterator) : NULL;
  for (int i = 0; i < COUNTERS; i++)
    if (strcmp(name, counter_name((enum counter)i)) == 0 && json_object_size(value) == 1 &&
        json_is_integer(count) && json_integer_value(count) >= 0) {
      *event = (struct script_event){
          .set = true, .counter = (enum counter)i, .count = (uint64_t)json_integer_value(count)};
      return 0;
    }
  char names[200] = "";
  for (int i = 0, used = 0; i < steps; i++)
    used += snprintf(names + used, sizeof names - (size_t)used, ", \"%s\"", step_name((enum step)i));
  return parse_error(
      place,
      "%s must be one of {\"operation\": N}, {\"log-index\": N}, {\"term\": N}, {\"election\": N}, "
      "{\"snapshot\": N}%s%s",
      member, names, steps == STEPS ? ", {\"log\": PATTERN}" : "");
}

static int read_log_trigger(const struct script_place *place, const json_t *value,
                            struct planned_fault *entry) {
  const char *pattern = json_string_value(json_object_get(value, "log")) ?: "";
  if (json_object_size(value) > 1 || !*pattern || strlen(pattern) >= sizeof entry->log.pattern)
    return parse_error(place, "on must be {\"log\": PATTERN} alone, with a pattern of 1 to %zu bytes",
                       sizeof entry->log.pattern - 1);
  regex_t compiled;
  const int code = regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB);
  if (code != 0) {
    char cause[100];
    regerror(code, &compiled, cause, sizeof cause);
    return parse_error(place, "on.log must be a regular expression as for grep -E: %s", cause);
  }
  regfree(&compiled);
  entry->on = (struct script_event){.set = true, .is_log = true};
  snprintf(entry->log.pattern, sizeof entry->log.pattern, "%s", pattern);
  return 0;
}

/* Converts a node name to its index, for example "n2" to 1. */
static int read_node(const struct script_place *place, const char *name, size_t *node) {
  char *end = NULL;
  const unsigned long number = name && name[0] == 'n' ? strtoul(name + 1, &end, 10) : 0;
  if (!end || *end != '\0' || number < 1 || number > place->nodes + 1 || number > CLUSTER_NODES_MAX)
    return parse_error(place, "unknown node '%s': expected n1 to n%zu, or n%zu for a node that joins later",
                       shortened(name ? name : "?", 40), place->nodes, place->nodes + 1);
  *node = number - 1;
  return 0;
}

static int read_nodes(const struct script_place *place, const json_t *value, const char *member,
                      bool *nodes) {
  size_t i, node = 0;
  const json_t *name;
  if (!json_is_array(value))
    return parse_error(place, "%s must be a list of nodes, such as [\"n1\", \"n3\"]", member);
  json_array_foreach(value, i, name) {
    const int status = read_node(place, json_string_value(name), &node);
    if (status != 0)
      return status;
    nodes[node] = true;
  }
  return 0;
}

static const char *const target_names[WHOMS] = {[WHOM_PRIMARY] = "primary",
                                                [WHOM_OLD_PRIMARY] = "old-primary",
                                                [WHOM_FIRST_FOLLOWER] = "follower",
                                                [WHOM_FOLLOWER] = "any-follower",
                                                [WHOM_MINORITY] = "minority",
                                                [WHOM_MAJORITY] = "majority",
                                                [WHOM_ALL] = "all",
                                                [WHOM_LAST] = "last",
                                                [WHOM_STEPPER] = "stepper",
                                                [WHOM_VOTER] = "any-voter",
                                                [WHOM_HALF] = "half",
                                                [WHOM_PRIMARY_SIDE] = "primary-side"};

static int read_targets(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  entry->whom = WHOM_LISTED;
  if (!json_is_string(value))
    return read_nodes(place, value, "targets", entry->targets);
  for (int i = WHOM_PRIMARY; i < WHOMS; i++)
    if (strcmp(json_string_value(value), target_names[i]) == 0) {
      entry->whom = (enum whom)i;
      return 0;
    }
  return parse_error(
      place,
      "targets must be a list of nodes, \"primary\", \"old-primary\", \"primary-side\", \"follower\", "
      "\"any-follower\", \"any-voter\", \"minority\", \"half\", \"majority\", \"all\", \"last\" or \"stepper\", not \"%s\"",
      shortened(json_string_value(value), 40));
}

/* -- Other members --------------------------------------------------------------------------------------- */

/* Reads "grudge" or "links". For each node, "grudge" lists the nodes whose packets it drops, and "links"
 * lists the destinations to which its packets are shaped. */
static int read_links(const struct script_place *place, const json_t *value, const char *member,
                      struct planned_fault *entry) {
  const bool grudge = strcmp(member, "grudge") == 0;
  const char *name;
  json_t *others;
  if (!json_is_object(value))
    return parse_error(place, "%s must be an object, such as {\"n1\": [\"n2\"]}", member);
  entry->has_links = true;
  entry->grudge = grudge;
  memset(entry->links, grudge, sizeof entry->links);
  json_object_foreach((json_t *)value, name, others) {
    size_t node = 0;
    bool named[CLUSTER_NODES_MAX] = {false};
    int status = read_node(place, name, &node);
    if (status == 0)
      status = read_nodes(place, others, member, named);
    if (status != 0)
      return status;
    for (size_t other = 0; other < CLUSTER_NODES_MAX; other++)
      if (named[other] && grudge)
        entry->links[node * CLUSTER_NODES_MAX + other] = false;
      else if (named[other] && other != node) /* That place selects the link to the clients. */
        entry->links[other * CLUSTER_NODES_MAX + node] = true;
  }
  return 0;
}

static int read_numbers(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  const char *name;
  json_t *number;
  if (!json_is_object(value) || json_object_size(value) > AIM_NUMBERS_MAX)
    return parse_error(place, "numbers must be an object of at most %d numbers", AIM_NUMBERS_MAX);
  json_object_foreach((json_t *)value, name, number) {
    if (!json_is_number(number) || !isfinite(json_number_value(number)) || strlen(name) >= NUMBER_NAME_SIZE)
      return parse_error(place, "numbers.%s is not a valid numeric parameter", shortened(name, 40));
    snprintf(entry->number_names[entry->number_count], NUMBER_NAME_SIZE, "%s", name);
    entry->numbers[entry->number_count++] = json_number_value(number);
  }
  return 0;
}

static int read_primary(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  size_t node = 0;
  if (json_is_null(value))
    return 0;
  const int status = read_node(place, json_string_value(value), &node);
  entry->primary = (int)node;
  return status;
}

static int read_role(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  if (json_string_length(value) == 0 || json_string_length(value) >= sizeof entry->role)
    return parse_error(place, "role must be the name of a role in the system's description");
  snprintf(entry->role, sizeof entry->role, "%s", json_string_value(value));
  return 0;
}

static int read_optional(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  if (!json_is_boolean(value))
    return parse_error(place, "optional must be true or false");
  entry->optional = json_is_true(value);
  return 0;
}

static int read_strength(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  entry->strength = json_number_value(value);
  return json_is_number(value) && fabs(entry->strength) <= 1e9
             ? 0
             : parse_error(place, "strength must be a number from -1e9 to 1e9");
}

static int read_draw(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  if (!json_is_integer(value) || json_integer_value(value) < 0)
    return parse_error(place, "draw must be a non-negative integer");
  entry->draw = (uint64_t)json_integer_value(value);
  return 0;
}

static int read_round(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  if (!json_is_integer(value) || json_integer_value(value) < 1)
    return parse_error(place, "round must be a positive integer");
  entry->round = (uint64_t)json_integer_value(value);
  return 0;
}

static int read_bounce(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  entry->is_bounce = json_is_true(value);
  return json_is_boolean(value) ? 0 : parse_error(place, "bounce must be true or false");
}

static int read_moment(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  struct error why = {0};
  return crash_moment_read(value, &entry->moment, &why) == 0 ? 0 : parse_error(place, "%s", why.message);
}

static int read_first(const struct script_place *place, const json_t *value, struct planned_fault *entry) {
  struct error why = {0};
  if (crash_moment_read(value, &entry->first, &why) != 0)
    return parse_error(place, FIRST_PLACE ": %s", why.message);
  return 0;
}

/* -- Entries --------------------------------------------------------------------------------------------- */

static int read_member(const struct script_place *place, const char *member, const json_t *value,
                       struct planned_fault *entry) {
  static const struct {
    const char *member;
    int (*read)(const struct script_place *place, const json_t *value, struct planned_fault *entry);
  } members[] = {{"targets", read_targets}, {"numbers", read_numbers},   {"primary", read_primary},
                 {"draw", read_draw},       {"optional", read_optional}, {"strength", read_strength},
                 {"role", read_role},       {"place", read_moment},      {FIRST_PLACE, read_first},
                 {"round", read_round},     {"bounce", read_bounce}};
  const struct {
    const char *member;
    int64_t *time_ns;
  } times[] = {{"at_", &entry->at_ns},
               {"after_", &entry->after_ns},
               {"took_", &entry->took_ns},
               {"for_", &entry->for_ns}};
  for (size_t i = 0; i < ARRAY_SIZE(members); i++)
    if (strcmp(member, members[i].member) == 0)
      return members[i].read(place, value, entry);
  for (size_t i = 0; i < ARRAY_SIZE(times); i++) {
    const size_t length = strlen(times[i].member);
    if (strncmp(member, times[i].member, length) == 0 &&
        (strcmp(member + length, "ms") == 0 || strcmp(member + length, "ns") == 0))
      return read_time(place, value, member, times[i].time_ns);
  }
  if (strcmp(member, "on") == 0 && json_object_get(value, "log"))
    return read_log_trigger(place, value, entry);
  if (strcmp(member, "on") == 0 || strcmp(member, "until") == 0)
    return read_event(place, value, member, member[0] == 'o' ? &entry->on : &entry->until);
  if (strcmp(member, "grudge") == 0 || strcmp(member, "links") == 0)
    return read_links(place, value, member, entry);
  /* Ignore comments and informational members. The caller reads "fault". */
  if (member[0] == '_' || strcmp(member, "fault") == 0 || strcmp(member, "family") == 0)
    return 0;
  return parse_error(
      place,
      "unknown member '%s'; expected fault, at_ms or on, after_ms, took_ms, for_ms, "
      "until, targets, role, grudge, links, numbers, strength, primary, draw, optional, round, bounce, place, " FIRST_PLACE,
      shortened(member, 40));
}

static int check_strength(const struct script_place *place, const struct planned_fault *entry) {
  const double strength = entry->strength;
  const bool is_chance = entry->kind == FAULT_LINK_MESS || entry->kind == FAULT_STORE_ERROR,
             is_time = entry->kind == FAULT_STORE_SLOW || entry->kind == FAULT_STORE_LATE;
  if (is_chance && !(strength >= 0 && strength <= 1))
    return parse_error(place, "strength for %s must be a probability from 0 to 1",
                       fault_kind_name(entry->kind));
  if (is_time && strength < 0)
    return parse_error(place, "strength for %s must be a number of seconds, 0 or more",
                       fault_kind_name(entry->kind));
  if (entry->kind == FAULT_DISK_SLOW && strength != 0 && strength < 1)
    return parse_error(place, "strength for a slow disk must be a slowdown factor, 1 or more");
  if (entry->kind == FAULT_CLOCK_DRIFT && strength <= -1)
    return parse_error(place, "strength for clock drift must be above -1: the clock runs 1 + strength times "
                              "as fast");
  return 0;
}

static int parse_entry(const json_t *object, const char *name, size_t number, size_t nodes,
                       struct planned_fault *entry, struct error *error) {
  const struct script_place place = {name, number, nodes, error};
  *entry = (struct planned_fault){
      .at_ns = -1, .for_ns = DURATION_UNTIL_END, .primary = -1, .draw = number, .due_ns = NEVER};
  const char *fault = json_string_value(json_object_get(object, "fault")), *member;
  json_t *value;
  if (!fault)
    return parse_error(&place, "an entry must be an object with a \"fault\" name");
  json_object_foreach((json_t *)object, member, value) {
    const int status = read_member(&place, member, value, entry);
    if (status != 0)
      return status;
  }
  entry->fault = fault_named(fault, entry->whom, planned_fault_direction(entry));
  if (!entry->fault)
    return parse_error(&place, "unknown fault '%s'; see %s", shortened(fault, 40),
                       text_begins(text_of(fault), text_of(ACTION)) ? "the lines 'action' of the description"
                                                                    : "assay nemesis list");
  entry->kind = entry->fault->kind;
  if (entry->fault->is_brief && entry->for_ns == DURATION_UNTIL_END && !entry->until.set)
    entry->for_ns = 0;
  if (entry->on.is_log && entry->whom == WHOM_DRAWN && !entry->has_links && !entry->role[0] &&
      strcmp(strrchr(entry->fault->description.name, '-') ?: "", "-one") == 0)
    entry->whom = WHOM_STEPPER;
  return check_strength(&place, entry);
}

int script_read_entry(const json_t *object, const char *name, size_t number, size_t nodes,
                      struct planned_fault *entry, struct error *error) {
  struct error why = {0};
  const int status = parse_entry(object, name, number, nodes, entry, error);
  if (status != 0 || script_check_members(object, entry, nodes, &why) == 0)
    return status;
  return parse_error(&(struct script_place){name, number, nodes, error}, "%s", why.message);
}

static int read_entries(const json_t *faults, const char *name, size_t nodes, bool generated,
                        struct script *script, struct error *error) {
  for (size_t i = 0; i < json_array_size(faults); i++) {
    struct planned_fault entry;
    int status = (generated ? parse_entry : script_read_entry)(json_array_get(faults, i), name, i + 1, nodes,
                                                               &entry, error);
    if (status == 0 && entry.at_ns < 0 && !entry.on.set)
      status = parse_error(&(struct script_place){name, i + 1, nodes, error},
                           "the entry needs a time (at_ms) or an event (on)");
    entry.scripted = true;
    if (status != 0)
      return status;
    script_add(script, &entry, 0);
  }
  return 0;
}

int script_read_entries(const json_t *faults, const char *name, size_t nodes, struct script *script,
                        struct error *error) {
  return read_entries(faults, name, nodes, true, script, error);
}

static int check_root(const struct script_place *place, json_t *root) {
  const char *member;
  const json_t *value;
  json_object_foreach(root, member, value) {
    const bool nodes = strcmp(member, "nodes") == 0;
    if (nodes && (json_integer_value(value) < 1 || json_integer_value(value) > CLUSTER_NODES_MAX))
      return parse_error(place, "nodes must be a whole number from 1 to %d, without quotes",
                         CLUSTER_NODES_MAX);
    if (!nodes && member[0] != '_' && strcmp(member, "schedule") != 0 && strcmp(member, "faults") != 0)
      return parse_error(
          place, "unknown member '%s'; expected schedule, nodes, faults, or a comment that begins with _",
          shortened(shown(member), 40));
  }
  return 0;
}

/* Refuses a required entry that cannot have an effect. If a node joins, that shows only during the run. */
static int check_effects(const struct planned_fault *entries, size_t count, struct script_place place) {
  for (size_t i = 0; i < count; i++)
    if (entries[i].fault->needs & CAPABILITY_BIT(CAN_SPARE))
      return 0;
  for (size_t i = 0; i < count; i++) {
    struct error why = {0};
    place.number = i + 1;
    if (!entries[i].optional && script_check_effect(&entries[i], place.nodes, &why) != 0)
      return parse_error(&place, "%s", why.message);
  }
  return 0;
}

int script_read(const char *text, size_t size, const char *name, size_t *nodes, struct script *script,
                struct error *error) {
  const struct script_place place = {name, 0, *nodes, error};
  json_error_t where;
  const size_t mark = text_mark_size(text_make(text, size));
  json_t *root = json_loadb(text + mark, size - mark, JSON_REJECT_DUPLICATES, &where);
  if (!root)
    return parse_error(&place, "line %d, column %d: %s", where.line, where.column,
                       shortened(where.text, 200));
  if (stored_upgrade(json_object_get(root, "plan") ? STORED_PLAN : STORED_SCHEDULE, name, root, error) != 0) {
    json_decref(root);
    return ERR_BAD_INPUT;
  }
  const json_t *faults = json_object_get(root, "faults");
  const json_int_t of = json_integer_value(json_object_get(root, "nodes")),
                   plan = json_integer_value(json_object_get(root, "plan"));
  int status = 0;
  if ((json_integer_value(json_object_get(root, "schedule")) != stored_number(STORED_SCHEDULE) && plan < 1) ||
      !json_is_array(faults))
    status = parse_error(&place, "not a schedule: expected {\"schedule\": %d, \"faults\": […]}",
                         stored_number(STORED_SCHEDULE));
  else if (plan == 0 && check_root(&place, root) != 0)
    status = ERR_BAD_INPUT;
  else if (*nodes == 0)
    *nodes = of > 0 && of <= CLUSTER_NODES_MAX ? (size_t)of : 3;
  else if (json_object_get(root, "nodes") && of != (json_int_t)*nodes)
    status = parse_error(&place, "the schedule is for %lld nodes but the cluster has %zu: use --nodes %lld",
                         (long long)of, *nodes, (long long)of);
  const size_t before = script->count;
  if (status == 0)
    status = read_entries(faults, name, *nodes, plan != 0, script, error);
  /* A recording must replay even if one of its faults had no effect. The nemesis skips that fault. */
  if (status == 0 && plan == 0 && !json_object_get(root, "_recorded") && script->count > before)
    status = check_effects(script->entries + before, script->count - before,
                           (struct script_place){name, 0, *nodes, error});
  json_decref(root);
  return status;
}

/* ---- Writing ---- */

static json_t *name_nodes(const bool *nodes, size_t count) {
  json_t *names = json_array();
  for (size_t i = 0; i < count; i++)
    if (nodes[i])
      json_array_append_new(names, json_sprintf("n%zu", i + 1));
  return names;
}

/* Returns an object that maps each node to the other nodes for which `pick` returns true. Nodes with an empty
 * list are omitted. */
static json_t *name_links(const struct aim *aim, size_t nodes,
                          bool (*pick)(const struct aim *aim, size_t nodes, size_t node, size_t other)) {
  json_t *object = json_object();
  for (size_t node = 0; node < nodes; node++) {
    bool others[CLUSTER_NODES_MAX] = {false}, any = false;
    for (size_t other = 0; other < nodes; other++) {
      others[other] = pick(aim, nodes, node, other);
      any = any || others[other];
    }
    char name[24];
    snprintf(name, sizeof name, "n%zu", node + 1);
    if (any)
      json_object_set_new(object, name, name_nodes(others, nodes));
  }
  return object;
}

static bool drops(const struct aim *aim, size_t nodes, size_t node, size_t other) {
  return !aim->hears[node * nodes + other];
}

static bool sends_shaped(const struct aim *aim, size_t nodes, size_t node, size_t other) {
  return aim->shaped[other * nodes + node];
}

void script_write_aim(json_t *object, const struct aim *aim, size_t nodes) {
  json_object_set_new(object, "targets", name_nodes(aim->targets, nodes));
  if (aim->cuts)
    json_object_set_new(object, "grudge", name_links(aim, nodes, drops));
  if (aim->shapes)
    json_object_set_new(object, "links", name_links(aim, nodes, sends_shaped));
  if (*aim->moment.place.call)
    json_object_set_new(object, "place", crash_moment_json(&aim->moment));
  if (aim->number_count == 0)
    return;
  json_t *numbers = json_object();
  for (size_t i = 0; i < aim->number_count; i++)
    json_object_set_new(numbers, aim->numbers[i].name, json_real(aim->numbers[i].value));
  json_object_set_new(object, "numbers", numbers);
}

static json_t *write_event(const struct script_event *event) {
  return event->next ? json_string(step_name(event->step))
                     : json_pack("{s:I}", counter_name(event->counter), (json_int_t)event->count);
}

/* Adds the entry's "grudge" or "links" member for a cluster of `nodes` nodes. */
static void write_links(json_t *object, const struct planned_fault *entry, size_t nodes) {
  struct aim aim = {.cuts = entry->grudge, .shapes = !entry->grudge};
  for (size_t a = 0; a < nodes; a++)
    for (size_t b = 0; b < nodes; b++)
      aim.hears[a * nodes + b] = aim.shaped[a * nodes + b] = entry->links[a * CLUSTER_NODES_MAX + b];
  json_object_set_new(object, entry->grudge ? "grudge" : "links",
                      name_links(&aim, nodes, entry->grudge ? drops : sends_shaped));
}

json_t *script_write_entry(const struct planned_fault *entry, size_t nodes) {
  const struct fault *fault =
      entry->fault ? entry->fault : fault_named(fault_kind_name(entry->kind), entry->whom, entry->strength);
  json_t *object = json_pack("{s:s}", "fault", fault->description.name);
  if (entry->whom == WHOM_LISTED)
    json_object_set_new(object, "targets", name_nodes(entry->targets, CLUSTER_NODES_MAX));
  else if (entry->whom != WHOM_DRAWN)
    json_object_set_new(object, "targets", json_string(target_names[entry->whom]));
  if (entry->role[0])
    json_object_set_new(object, "role", json_string(entry->role));
  if (entry->at_ns >= 0)
    json_object_set_new(object, "at_ns", json_integer(entry->at_ns));
  if (*entry->moment.place.call)
    json_object_set_new(object, "place", crash_moment_json(&entry->moment));
  if (*entry->first.place.call)
    json_object_set_new(object, FIRST_PLACE, crash_moment_json(&entry->first));
  if (entry->on.is_log)
    json_object_set_new(object, "on", json_pack("{s:s}", "log", entry->log.pattern));
  else if (entry->on.set)
    json_object_set_new(object, "on", write_event(&entry->on));
  if (entry->after_ns > 0)
    json_object_set_new(object, "after_ns", json_integer(entry->after_ns));
  if (entry->for_ns != DURATION_UNTIL_END)
    json_object_set_new(object, "for_ns", json_integer(entry->for_ns));
  if (entry->until.set)
    json_object_set_new(object, "until", write_event(&entry->until));
  if (entry->has_links)
    write_links(object, entry, nodes);
  if (entry->primary >= 0)
    json_object_set_new(object, "primary", json_sprintf("n%d", entry->primary + 1));
  if (entry->strength != 0)
    json_object_set_new(object, "strength", json_real(entry->strength));
  if (entry->optional)
    json_object_set_new(object, "optional", json_true());
  if (entry->round != 0)
    json_object_set_new(object, "round", json_integer((json_int_t)entry->round));
  if (entry->is_bounce)
    json_object_set_new(object, "bounce", json_true());
  json_t *numbers = entry->number_count > 0 ? json_object() : NULL;
  for (size_t i = 0; i < entry->number_count; i++)
    json_object_set_new(numbers, entry->number_names[i], json_real(entry->numbers[i]));
  if (numbers)
    json_object_set_new(object, "numbers", numbers);
  json_object_set_new(object, "draw", json_integer((json_int_t)entry->draw));
  return object;
}
