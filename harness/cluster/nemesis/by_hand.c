/* by_hand.c: `assay nemesis list | start | heal | status`, which inject and heal faults by hand on the
 * cluster that `assay cluster up` started. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/nemesis/control.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"

#define HEAL_USAGE "expected at most one fault number (assay nemesis status lists them)"

/* The arguments of these commands. */
struct by_hand {
  const char *store, *fault, *number, *targets;
  struct flag_list numbers;
  int64_t for_ns;
  bool json;
};

/* ---- list ---- */

static void list_json(void) {
  for (const struct fault_description *fault = fault_list(); fault->name; fault++)
    document_print(json_pack("{s:s, s:s, s:s}", "fault", fault->name, "family", fault->family, "summary",
                             fault->summary));
}

static void list_text(void) {
  const char *family = "";
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    if (strcmp(family, fault->family) != 0)
      printf("%s%s\n", family[0] ? "\n" : "", fault->family);
    family = fault->family;
    printf("  %-26s %s\n", fault->name, fault->summary);
  }
  printf("\n" ACTION "\n  %-26s %s\n", ACTION "-NAME",
         "run an action of the system's description, and later its undo");
  printf("\nmixes\n");
  for (const struct fault_mix *mix = fault_mixes(); mix->name; mix++)
    printf("  %-26s %s (%s)\n", mix->name, mix->summary, mix->faults);
  printf("  %-26s %s\n", "swarm", "the seed selects the faults of a run and their frequency");
}

static int list_faults(void *context, struct error *error) {
  const struct by_hand *args = context;
  (void)error;
  if (args->json)
    list_json();
  else
    list_text();
  return 0;
}

static int faults_command(int argc, char **argv) {
  struct by_hand args = {0};
  const struct flag flags[] = {
      {"json", FLAG_BOOL, &args.json, NULL, "print one JSON object per fault", 0, 0}};
  return command_run(
      &(struct command_frame){.program = "assay nemesis list",
                              .summary = "Lists all faults by family, and the predefined mixes.",
                              FLAGS(flags),
                              .run = list_faults,
                              .context = &args},
      argc, argv);
}

/* ---- start ---- */

/* Prints the response if --json was given; the caller has printed the text form otherwise. Takes ownership of
 * `response`. */
static int finish(const struct by_hand *args, json_t *response) {
  if (args->json)
    document_print(response);
  else
    json_decref(response);
  return 0;
}

static bool is_role(const char *text) {
  return text[0] != 'n' || strspn(text + 1, "0123456789,n") != strlen(text + 1);
}

static json_t *split(const char *list) {
  json_t *names = json_array();
  char *copy = xstrdup(list), *state = NULL;
  for (char *name = strtok_r(copy, ", ", &state); name; name = strtok_r(NULL, ", ", &state))
    json_array_append_new(names, json_string(name));
  free(copy);
  return names;
}

static int check_fault(const char *name, struct error *error) {
  struct name_guess guess = {.given = name};
  if (text_begins(text_of(name), text_of(ACTION "-"))) /* Only the cluster knows its system. */
    return 0;
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    if (strcmp(fault->name, name) == 0)
      return 0;
    name_guess_try(&guess, fault->name);
  }
  return error_set(error, ERR_BAD_INPUT, "unknown fault '%s'%s%s%s; assay nemesis list shows all faults",
                   shortened(name, 60), guess.nearest ? ", did you mean '" : "",
                   guess.nearest ? guess.nearest : "", guess.nearest ? "'?" : "");
}

/* Parses a fault parameter such as "delay_ms=120" and adds it to `numbers`. */
static int add_number(json_t *numbers, const char *text, struct error *error) {
  const char *equals = strchr(text, '=');
  char *end = NULL, name[32];
  const double value = equals ? strtod(equals + 1, &end) : 0;
  if (!equals || end == equals + 1 || *end != '\0' || (size_t)(equals - text) >= sizeof name)
    return error_set(error, ERR_BAD_INPUT, "invalid parameter '%s': expected NAME=NUMBER, as in delay_ms=120",
                     shortened(text, 60));
  snprintf(name, sizeof name, "%.*s", (int)(equals - text), text);
  json_object_set_new(numbers, name, json_real(value));
  return 0;
}

static int start_fault(void *context, struct error *error) {
  const struct by_hand *args = context;
  const char *targets = args->targets;
  int status = check_fault(args->fault, error);
  if (status != 0)
    return status;
  json_t *entry = json_pack("{s:s}", "fault", args->fault), *given = json_object();
  if (targets)
    json_object_set_new(entry, "targets", is_role(targets) ? json_string(targets) : split(targets));
  if (args->for_ns > 0)
    json_object_set_new(entry, "for_ms", json_real((double)args->for_ns / (double)NS_PER_MS));
  for (size_t i = 0; i < args->numbers.count && status == 0; i++)
    status = add_number(given, args->numbers.items[i], error);
  json_object_set_new(entry, "numbers", given);
  json_t *request = json_pack("{s:s, s:o}", "do", "start", "entry", entry);
  if (status != 0) {
    json_decref(request);
    return status;
  }
  json_t *response = control_call(args->store, request, error);
  if (!response)
    return ERR_UNAVAILABLE;
  if (!args->json)
    printf("injected %s as fault %" PRId64 "; heal it with assay nemesis heal %" PRId64 "\n",
           shown(args->fault), document_integer(response, "number", 0),
           document_integer(response, "number", 0));
  return finish(args, response);
}

static int start_command(int argc, char **argv) {
  struct by_hand args = {.store = "store"};
  const struct flag flags[] = {
      {"targets", FLAG_STRING, &args.targets, "NODES",
       "nodes such as n1,n3, or primary, old-primary or follower (default: the fault's random "
       "choice)",
       0, 0},
      {"for", FLAG_DURATION, &args.for_ns, "TIME",
       "heal the fault after this time (default: wait for assay nemesis heal)", 1e6, 86400e9},
      {"number", FLAG_LIST, &args.numbers, "NAME=NUMBER",
       "set a parameter that would otherwise be random, as in delay_ms=120", 0, 0},
      STORE_FLAG(&args.store),
      JSON_FLAG(&args.json),
  };
  return command_run(
      &(struct command_frame){.program = "assay nemesis start",
                              .summary = "Injects the named fault into the running cluster.",
                              .positional = "FAULT",
                              .values = {&args.fault},
                              .usage_error = "expected one fault name; assay nemesis list shows all faults",
                              FLAGS(flags),
                              .run = start_fault,
                              .context = &args},
      argc, argv);
}

/* ---- heal ---- */

static int heal_faults(void *context, struct error *error) {
  const struct by_hand *args = context;
  char *end = NULL;
  const long long number = args->number ? strtoll(args->number, &end, 10) : 0;
  if (args->number && (*end != '\0' || number <= 0))
    return error_set(error, ERR_BAD_INPUT, HEAL_USAGE);
  json_t *response =
      control_call(args->store, json_pack("{s:s, s:I}", "do", "heal", "number", (json_int_t)number), error);
  if (!response)
    return ERR_UNAVAILABLE;
  if (!args->json)
    printf("healed\n");
  return finish(args, response);
}

static int heal_command(int argc, char **argv) {
  struct by_hand args = {.store = "store"};
  const struct flag flags[] = {STORE_FLAG(&args.store), JSON_FLAG(&args.json)};
  return command_run(&(struct command_frame){.program = "assay nemesis heal",
                                             .summary =
                                                 "Heals the fault with the given number, or all faults, and "
                                                 "restarts nodes that died.",
                                             .positional = "[NUMBER]",
                                             .values = {&args.number},
                                             .usage_error = HEAL_USAGE,
                                             FLAGS(flags),
                                             .run = heal_faults,
                                             .context = &args},
                     argc, argv);
}

/* ---- status ---- */

static void print_fault(const json_t *fault) {
  printf("%4" PRId64 "  %-26s for %.1f s ", document_integer(fault, "number", 0),
         shown(document_string(fault, "fault", "?")), (double)document_integer(fault, "since_ms", 0) / 1e3);
  size_t i;
  const json_t *target;
  json_array_foreach(json_object_get(fault, "targets"), i, target)
      printf(" %s", shown(json_string_value(target)));
  const char *name;
  json_t *number;
  json_object_foreach(json_object_get(fault, "numbers"), name, number)
      printf(" %s=%g", name, json_number_value(number));
  putchar('\n');
}

static int show_status(void *context, struct error *error) {
  const struct by_hand *args = context;
  json_t *response = control_call(args->store, json_pack("{s:s}", "do", "status"), error);
  if (!response)
    return ERR_UNAVAILABLE;
  const json_t *nodes = json_object_get(response, "nodes"), *faults = json_object_get(response, "faults"),
               *item;
  size_t i;
  json_array_foreach(nodes, i, item) {
    if (!args->json && strcmp(document_string(item, "state", ""), "off") != 0)
      printf("%-5s %-8s %s\n", shown(document_string(item, "node", "?")),
             shown(document_string(item, "state", "?")),
             document_boolean(item, "primary", false) ? "primary" : "");
  }
  if (!args->json && json_array_size(faults) == 0)
    printf("no active faults\n");
  json_array_foreach(faults, i, item) {
    if (!args->json)
      print_fault(item);
  }
  return finish(args, response);
}

static int status_command(int argc, char **argv) {
  struct by_hand args = {.store = "store"};
  const struct flag flags[] = {STORE_FLAG(&args.store), JSON_FLAG(&args.json)};
  return command_run(
      &(struct command_frame){.program = "assay nemesis status",
                              .summary = "Shows the active faults and the state of every node.",
                              FLAGS(flags),
                              .run = show_status,
                              .context = &args},
      argc, argv);
}

int nemesis_by_hand_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"list", "list all faults", faults_command},
      {"start", "inject a fault into the running cluster", start_command},
      {"heal", "heal one fault or all of them", heal_command},
      {"status", "show the active faults", status_command},
  };
  return command_dispatch("assay nemesis",
                          "Injects faults by hand into the cluster of assay cluster up. Given "
                          "flags instead of a command,\n"
                          "it starts its own cluster and injects faults into it; assay run uses "
                          "that mode.",
                          commands, ARRAY_SIZE(commands), argc, argv);
}
