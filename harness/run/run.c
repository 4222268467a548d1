/* run.c: the outer process of `assay run`. It takes no part in the test itself: it prepares the store, waits
 * for the sandbox to exit, and starts the analysis of what was recorded. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include "base/base.h"
#include "base/version.h"
#include "harness/check/run_model.h"
#include "harness/cluster/version.h"
#include "harness/common/commands.h"
#include "harness/common/crowd.h"
#include "harness/common/document.h"
#include "harness/common/secure.h"
#include "harness/common/stops.h"
#include "harness/judge/evidence.h"
#include "harness/report/summary.h"
#include "harness/run/analysis.h"
#include "harness/run/collect.h"
#include "harness/run/diagnose.h"
#include "harness/run/fault_commands.h"
#include "harness/run/guard.h"
#include "harness/run/run.h"
#include "harness/run/runner/runner.h"
#include "harness/store/logs/assertions.h"
#include "harness/store/origin.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"
#include "harness/store/system_copy.h"

/* -- Before the run -------------------------------------------------------------------------------------- */

static json_t *command_line_json(int argc, char **argv) {
  json_t *line = json_array();
  json_array_append_new(line, json_string("assay"));
  for (int i = 0; i < argc; i++)
    json_array_append_new(line, json_string(argv[i]));
  return line;
}

static json_t *machine_json(void) {
  struct utsname name;
  uname(&name);
  return json_pack("{s:s, s:s, s:s, s:s, s:I, s:I}", "host", name.nodename, "kernel", name.release,
                   "kernel_version", name.version, "architecture", name.machine, "processors",
                   (json_int_t)processor_count(), "memory_bytes",
                   (json_int_t)sysconf(_SC_PHYS_PAGES) * (json_int_t)sysconf(_SC_PAGESIZE));
}

static json_t *versions_json(const struct settings *settings) {
  char *system = system_version(&settings->cluster, "assay run");
  json_t *versions =
      json_pack("{s:o*, s:s, s:s, s:s, s:s, s:s}", "system", system ? document_text(system) : NULL, "assay",
                ASSAY_VERSION, "commit", version_commit(), "libraft", ASSAY_LIBRAFT_VERSION, "libuv",
                uv_version_string(), "jansson", jansson_version_str());
  free(system);
  return versions;
}

static void copy_system(const struct settings *settings, const char *run, bool large) {
  if (settings->cluster.system_name && settings->cluster.system->directory)
    system_copy(settings->cluster.system->directory, run, large);
}

/* Returns a copy of the schedule's faults for test.json, because the schedule file may change later. */
static json_t *scripted_faults(const char *schedule) {
  json_t *document = document_read(schedule, NULL), *faults = json_object_get(document, "faults");
  json_t *copy = faults ? json_incref(faults) : json_null();
  json_decref(document);
  return copy;
}

static int write_parameters(const struct settings *settings, json_t *line, const char *command,
                            const char *run, struct error *error) {
  json_t *test = settings_to_json(settings);
  json_object_set_new(test, "began", document_time(time(NULL)));
  if (getenv(SEARCH_VARIABLE))
    json_object_set_new(test, "search", document_text(getenv(SEARCH_VARIABLE)));
  document_set(test, "began_monotonic_ns", time_monotonic_ns());
  if (settings->schedule)
    json_object_set_new(test, "told_faults", scripted_faults(settings->schedule));
  if (settings->cluster.system->log_errors)
    json_object_set_new(test, "log_errors", document_text(settings->cluster.system->log_errors));
  log_assertions_record(settings->cluster.system, test);
  json_object_set(test, "command_line", line);
  json_object_set_new(test, "command", json_string(command));
  json_object_set_new(test, "versions", versions_json(settings));
  json_object_set_new(test, "machine", machine_json());
  struct error of_model = {0};
  run_model_record(settings->cluster.system, test, &of_model);
  int status = origin_write_parameters(run, test, error);
  if (status == 0 && of_model.code != 0)
    status = error_set(error, of_model.code, "%s", of_model.message);
  json_decref(test);
  return status;
}

/* ---- The run phase ---- */

static void note_sandbox(void *context, pid_t pid) {
  ((struct runner_plan *)context)->outcome->sandbox = pid;
}

/* Executes the runner in a child process. Without a sandbox, the runner's children exit when their standard
 * input closes. */
static int run_phase(struct runner_plan *plan, struct error *error) {
  int exit_code = 0;
  plan->outcome->interrupted = stops_count() > 0;
  if (plan->outcome->interrupted)
    return 0;
  const int status = plan->settings->cluster.provider == PROVIDER_NETNS
                         ? sandbox_run(runner_main, plan, note_sandbox, &exit_code, error)
                         : sandbox_run_unisolated(runner_main, plan, &exit_code, error);
  /* The signal may have arrived before the runner could catch it. */
  plan->outcome->interrupted |= exit_code == 128 + SIGINT || exit_code == 128 + SIGTERM;
  if (status != ERR_TIMEOUT)
    return status;
  plan->outcome->teardown = *error;
  return 0;
}

/* -- After the run --------------------------------------------------------------------------------------- */

/* Returns the data directories of the nodes and workers. */
static struct words data_directories(const struct cluster_settings *cluster, const char *run) {
  struct words paths = {0};
  for (int i = 1; i <= cluster->nodes; i++)
    words_add(&paths, "%s/nodes/n%d/data", run, i);
  for (int i = 1; i <= cluster->workers; i++)
    words_add(&paths, "%s/nodes/worker-%d/data", run, i);
  if (cluster->system->shares_directory)
    words_add(&paths, "%s/nodes/shared/data", run);
  return paths;
}

/* Removes the data directories of masters and workers, which are useful only for debugging a failure. */
static void remove_data(const struct settings *settings, const char *run) {
  struct words paths = data_directories(&settings->cluster, run);
  struct error error = {0};
  for (size_t i = 0; i < paths.count; i++)
    if (directory_remove(paths.items[i], &error) != 0)
      log_warn("%s", error.message);
  words_free(&paths);
}

/* Returns true if the run needs no diagnostics: it passed, or its verdict is unknown but its history is
 * valid, as after an interrupt. */
static bool ended_well(const json_t *result) {
  const enum run_class verdict = result_verdict(result);
  return verdict == RUN_VALID || (verdict == RUN_UNKNOWN && result_history_verdict(result) == RUN_VALID);
}

static int finish(const struct settings *settings, const struct run_evidence *recorded,
                  struct diagnosis *diagnosis, int64_t began_ns) {
  FILE *out = settings->json ? stderr : stdout;
  const bool refused = recorded->outcome->refused;
  if (!refused)
    fprintf(out, "checking the history\n");
  fflush(out);
  json_t *result = analyse_run(recorded);
  const int exit_code = verdict_result_exit_code(result);
  summary_add_to_junit(settings, result, time_monotonic_ns() - began_ns);
  stops_release();
  stops_catch(); /* Only a new signal cuts the following steps short. */
  const bool well = refused || ended_well(result);
  if (recorded->outcome->cluster_made)
    collect(settings, recorded->run, !well);
  if (recorded->outcome->teardown.code != 0) {
    /* Leave the nodes' directories alone, because the stuck mount may be in one of them. */
    fprintf(stderr, "assay run: warning: %s\n", recorded->outcome->teardown.message);
  } else if (well) {
    remove_data(settings, recorded->run);
    diagnose_discard(diagnosis, recorded->run);
  } else {
    diagnose_write(diagnosis, recorded->run);
    copy_system(settings, recorded->run, true);
  }
  /* Without a checked history, `assay judge` may yet have to search the logs as they were written. */
  if (recorded->outcome->teardown.code == 0 &&
      (result_history_verdict(result) != RUN_FAILED || recorded->outcome->ending == RUNNER_FAILED))
    masking_finish(recorded->run);
  stops_release();
  summary_print(out, result, settings->verbose);
  if (recorded->outcome->was_held)
    json_object_set_new(result, "held", json_true());
  if (settings->observer)
    settings->observer->on_result(settings->observer->context, result, out);
  if (settings->json)
    document_print(result);
  else
    json_decref(result);
  return exit_code;
}

static void begin(const struct settings *settings, const char *run) {
  FILE *out = settings->json ? stderr : stdout;
  const struct system_description *system = settings->cluster.system;
  /* With --schedule and no --nemesis there are no random faults to mention. */
  const bool random_faults = !settings->schedule || settings->nemesis_given;
  const bool names_system = !system->ours;
  const bool names_workload = !names_system || (!system->file_system && settings->given.workload);
  fprintf(out, "%s (%s), %s in %s%s%s%s%s%s%s%s%s%s, seed %lld\n",
          quantity_of(settings->cluster.nodes, "node").text, provider_name(settings->cluster.provider),
          quantity_of(settings->clients, "client").text,
          quantity_of(settings->client_processes, "process").text, names_system ? ", system " : "",
          names_system ? shown(system->name) : "", names_workload ? ", workload " : "",
          names_workload ? settings->workload : "", settings->reads_any ? ", reads at any node" : "",
          random_faults ? ", nemesis " : "", random_faults ? settings->nemesis : "",
          settings->schedule ? ", schedule " : "", settings->schedule ? shown(settings->schedule) : "",
          (long long)settings->seed);
  if (settings->cluster.provider_reason[0] != '\0')
    fprintf(out, "no partitions: nodes run as plain processes on loopback because: %s\n",
            shown(settings->cluster.provider_reason));
  fprintf(out, "%s\n", shown(run));
  fflush(out);
}

/* Locks the run until this process exits. With the host provider, children inherit the lock, because clients
 * may outlive this process briefly and keep writing. */
static void lock_run(const struct settings *settings, const char *run) {
  const int lock = store_run_lock(run);
  if (lock >= 0 && settings->cluster.provider == PROVIDER_HOST)
    fcntl(lock, F_SETFD, 0);
}

static int run(const struct settings *settings, const struct guard *guard, json_t *line, char **directory,
               char *command, struct error *error) {
  const int64_t began_ns = time_monotonic_ns();
  int status = store_run_new(settings->store, settings->name, directory, error);
  if (status != 0)
    return status;
  lock_run(settings, *directory);
  status = write_parameters(settings, line, command, *directory, error);
  if (status != 0)
    return status;
  if (settings->cluster.provider == PROVIDER_NETNS && strncmp(*directory, "/run/", 5) == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "%s is under /run, which nodes in a sandbox cannot see: choose another directory with "
                     "--store",
                     settings->store);
  struct runner_outcome *outcome =
      mmap(NULL, sizeof *outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (outcome == MAP_FAILED)
    return error_set_errno(error, ERR_NO_MEMORY, "cannot map memory to share with the run");
  snprintf(outcome->mount_warning, sizeof outcome->mount_warning, "%s", guard->warning);
  outcome->least_free_bytes = UINT64_MAX;
  outcome->has_two_versions = system_has_two_versions(&settings->cluster, "assay run");
  outcome->has_session_token = *(getenv("AWS_SESSION_TOKEN") ?: "") != '\0';
  const struct run_evidence recorded = {
      .settings = settings, .run = *directory, .command = command, .outcome = outcome};
  evidence_write(&recorded);
  begin(settings, *directory);
  copy_system(settings, *directory, false);
  if (!settings->tls)
    cluster_settings_warn_of_access(&settings->cluster, "assay run");
  if (!settings->cluster.system->traits.is_self_contained) {
    system_export_secret();
    secrets_add_variable(secrets_of_process(), text_of(SYSTEM_SECRET), text_of(getenv(SYSTEM_SECRET)));
  }
  struct diagnosis diagnosis;
  const char *master = settings->cluster.master_path[0] ? settings->cluster.master_path : "assay-master";
  diagnose_begin(&diagnosis, settings->cluster.system->ours ? master : "PROGRAM");
  struct runner_plan plan = {.settings = settings, .run = *directory, .outcome = outcome};
  struct error cause = {0};
  char *certificates = path_join(*directory, "tls");
  struct fault_commands commands;
  if (masking_begin(*directory, &cause) != 0 ||
      fault_commands_start(settings, *directory, &commands, &cause) != 0 ||
      (settings->tls && secure_make(certificates, settings->time_ns, &cause) != 0) ||
      run_phase(&plan, &cause) != 0) {
    outcome->ending = RUNNER_FAILED;
    snprintf(outcome->message, sizeof outcome->message, "%s", cause.message);
  }
  fault_commands_finish(&commands);
  space_conclude(&plan);
  directory_remove(certificates, NULL); /* all processes that used the keys have exited */
  free(certificates);
  evidence_write(&recorded);
  const int exit_code = finish(settings, &recorded, &diagnosis, began_ns);
  munmap(outcome, sizeof *outcome);
  return exit_code;
}

int run_here(const struct settings *settings, int argc, char **argv) {
  crowd_member(); /* The programs that the run starts must not count as a run. */
  json_t *line = command_line_json(argc, argv);
  struct error error = {0};
  char *directory = NULL, *command = settings_command(settings);
  struct guard guard;
  const int access = guard_start(settings, &guard, &error);
  stops_catch(); /* until finish() */
  int exit_code = access ?: run(settings, &guard, line, &directory, command, &error);
  if (exit_code < 0) {
    stops_release();
    fprintf(stderr, "assay run: %s\n", error.message);
    json_t *result = verdict_failure(directory ? directory : "", command, settings->seed, error.message);
    summary_add_to_junit(settings, result, 0);
    if (settings->json)
      document_print(json_incref(result));
    json_decref(result);
    exit_code = access == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
  }
  guard_finish(&guard);
  json_decref(line);
  free(directory);
  free(command);
  return exit_code;
}
