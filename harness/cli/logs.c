/* logs.c: `assay logs` prints the nodes' logs, the faults, the changes of leader and the operations of a
 * violation as one timeline. */
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/terminal.h"
#include "harness/report/logs/logs.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/store.h"
#include "histories/canonical.h"

#define NOT_GIVEN (-1)

struct logs_settings {
  const char *store, *name;
  int64_t from_ns, to_ns;
  struct flag_list nodes;
  bool all, json;
};

struct printer {
  const struct logs_source *source;
  bool has_colours;
  int64_t time_ns; /* Many rows share a time, so its text is kept. */
  char time[EXPLANATION_TIME_SIZE];
  struct bytes line;
  bool has_printed;
};

static bool print_json(void *context, const struct logs_row *row) {
  struct printer *printer = context;
  struct bytes *line = &printer->line;
  bytes_clear(line);
  bytes_append_format(line, "{\"kind\":\"%s\"", logs_row_kinds[row->kind]);
  if (row->node > 0)
    bytes_append_format(line, ",\"node\":\"n%d\"", row->node);
  if (row->time_ns != LOG_UNDATED)
    bytes_append_format(line, ",\"at_ns\":%lld", (long long)(row->time_ns - printer->source->zero_ns));
  bytes_append_format(line, "%s,\"text\":", row->names_key ? ",\"names_key\":true" : "");
  canonical_write_string(text_of(as_utf8(row->text)), line);
  bytes_append(line, "}\n", 2);
  fwrite(line->data, 1, line->size, stdout);
  printer->has_printed = true;
  return !ferror(stdout);
}

static const char *time_text(struct printer *printer, int64_t time_ns) {
  const struct logs_source *source = printer->source;
  char cell[EXPLANATION_TIME_SIZE];
  if (time_ns == LOG_UNDATED)
    return "";
  if (time_ns != printer->time_ns)
    snprintf(printer->time, sizeof printer->time, "%s",
             explanation_time_cell(time_ns - source->zero_ns, cell));
  printer->time_ns = time_ns;
  return printer->time;
}

static bool print_text(void *context, const struct logs_row *row) {
  struct printer *printer = context;
  const bool is_event = row->kind != LOGS_LINE && row->kind != LOGS_OMITTED,
             is_bold = is_event && printer->has_colours;
  char node[16] = "";
  printer->has_printed = true;
  if (row->node > 0)
    snprintf(node, sizeof node, "n%d", row->node);
  printf("%s%10s  %-2s %s %s%s\n", is_bold ? "\033[1m" : "", time_text(printer, row->time_ns), node,
         is_event         ? "=="
         : row->names_key ? " *"
                          : "  ",
         shown(row->text), is_bold ? "\033[0m" : "");
  return !ferror(stdout);
}

static int make_request(const struct logs_settings *settings, const char *run, struct logs_request *request,
                        struct error *error) {
  const bool has_limit = settings->from_ns != NOT_GIVEN || settings->to_ns != NOT_GIVEN;
  *request = (struct logs_request){.is_complete = settings->all || has_limit,
                                   .from_ns = settings->from_ns == NOT_GIVEN ? INT64_MIN : settings->from_ns,
                                   .to_ns = settings->to_ns == NOT_GIVEN ? INT64_MAX : settings->to_ns,
                                   .hidden_nodes = settings->nodes.count > 0 ? ~0u : 0};
  if (request->from_ns > request->to_ns)
    return error_set(error, ERR_BAD_INPUT, "--from is later than --to");
  if (has_limit && !directory_holds(run, STORE_LOG_SIZES) && directory_holds(run, "nodes/n1/log"))
    fprintf(
        stderr,
        "assay logs: warning: this run has not recorded when its nodes logged; --all prints their lines\n");
  struct words names = words_of_lists(settings->nodes.items);
  int status = 0;
  for (size_t i = 0; i < names.count && status == 0; i++) {
    const char *name = names.items[i];
    char folder[16];
    snprintf(folder, sizeof folder, "nodes/n%c", name[0] ? name[1] : '0');
    if (strlen(name) == strlen("n1") && name[0] == 'n' && name[1] >= '1' &&
        name[1] <= '0' + CLUSTER_NODES_MAX && directory_holds(run, folder))
      request->hidden_nodes &= ~(1u << (name[1] - '1'));
    else
      status = error_set(error, ERR_BAD_INPUT, "--node: the run has no node '%s'; use names such as n1",
                         shortened(name, 60));
  }
  words_free(&names);
  return status;
}

static int print_run(const char *run, const struct logs_request *request, bool json, struct error *error) {
  char *events = path_join(run, "events.jsonl"), *path = store_run_file(run, "counterexample.jsonl");
  struct timeline timeline = {};
  struct history *counterexample = NULL;
  struct error why = {};
  /* A run in progress has no result yet. */
  json_t *result = document_read_in(run, "result.json", &why);
  int status = why.code == ERR_UNSUPPORTED ? error_set(error, ERR_IO, "%s", why.message)
                                           : timeline_read(events, &timeline, error);
  if (status == 0 && path && history_read(path, &counterexample, &why, &why) != 0)
    fprintf(stderr, "assay logs: warning: the counterexample is left out: %s\n", why.message);
  if (status == 0) {
    const struct logs_source source = {run, &timeline, result, counterexample,
                                       timeline.load_began_ns ?: timeline.began_ns};
    struct printer printer = {&source, terminal_colours(stdout), LOG_UNDATED};
    logs_merge(&source, request, json ? print_json : print_text, &printer);
    if (!printer.has_printed)
      fprintf(stderr,
              "assay logs: nothing was recorded in that time; times count from the start of the load\n");
    bytes_free(&printer.line);
  }
  history_free(counterexample);
  timeline_free(&timeline);
  json_decref(result);
  free(path);
  free(events);
  return status == 0 ? 0 : ERR_IO;
}

static int print_logs(void *context, struct error *error) {
  const struct logs_settings *settings = context;
  struct logs_request request;
  char *run = NULL;
  int status = store_run_find(settings->store, settings->name, &run, error);
  if (status == 0)
    status = make_request(settings, run, &request, error) ?: store_run_check_files(run, error) ?: masking_adopt(run, error);
  if (status == 0)
    status = print_run(run, &request, settings->json, error);
  free(run);
  return status;
}

int logs_command(int argc, char **argv) {
  struct logs_settings settings = {.store = "store", .from_ns = NOT_GIVEN, .to_ns = NOT_GIVEN};
  const struct flag flags[] = {
      {"from", FLAG_DURATION, &settings.from_ns, "TIME", "print every line from this time of the load on", 0,
       9e18},
      {"to", FLAG_DURATION, &settings.to_ns, "TIME", "print every line up to this time", 0, 9e18},
      {"all", FLAG_BOOL, &settings.all, NULL, "print every line of the run", 0, 0},
      {"node", FLAG_LIST, &settings.nodes, "NAMES", "print only the logs of these nodes, as in n1,n3", 0, 0},
      RUNS_FLAG(&settings.store),
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object for each row", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay logs",
          .examples = logs_examples,
          .summary =
              "Prints the nodes' logs, the faults, the changes of leader and the operations of a violation as one\n"
              "timeline. By default it chooses the lines around the violation. == marks an event, and * a line\n"
              "that names a key of the violation.",
          .positional = "RUN",
          .values = {&settings.name},
          .usage_error = "no run given: name its directory, TEST/TIME, or latest (assay list shows the runs)",
          FLAGS(flags),
          .run = print_logs,
          .context = &settings},
      argc, argv);
}
