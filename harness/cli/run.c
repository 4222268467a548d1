#include "harness/cli/run.h"

#include <stdlib.h>

#include "harness/campaign/search/search.h"
#include "harness/campaign/series.h"
#include "harness/common/stops.h"
#include "harness/settings/vagrant.h"

/* Starts a search, a series, a delegated run or a local run, and returns the exit code. `argv` is the command
 * line in its original order. */
static int dispatch(const struct settings *settings, int argc, char **argv) {
  if (settings->hold.is_on && settings->delegated) {
    fprintf(stderr,
            "assay replay: --hold needs the run on this machine: use the provider ssh instead of vagrant\n");
    return EXIT_USAGE;
  }
  if (settings->search_ns > 0)
    return search_for_findings(settings, argc, argv);
  if (settings->seeds)
    return series_run(settings);
  if (settings->delegated && settings->junit)
    return series_run_single(settings);
  if (settings->delegated) {
    struct error error = {0};
    vagrant_delegate(settings, argc, argv, &error);
    fprintf(stderr, "assay run: %s\n", error.message);
    return EXIT_HARNESS;
  }
  return run_here(settings, argc, argv);
}

int run_command(int argc, char **argv) {
  return run_observed(argc, argv, NULL);
}

int run_observed(int argc, char **argv, const struct run_observer *observer) {
  struct settings settings;
  stops_ignore_sigpipe();
  char **given = xcalloc((size_t)argc, sizeof *given); /* a copy, because parsing reorders argv */
  memcpy((void *)given, (void *)argv, (size_t)argc * sizeof *given);
  int exit_code = settings_parse(&settings, argc, argv);
  settings.observer = observer;
  settings.hold = observer ? observer->hold : (struct hold){};
  if (exit_code < 0)
    exit_code = dispatch(&settings, argc, given);
  free((void *)given);
  system_free((struct system_description *)settings.cluster.system);
  return junit_finish(settings.junit, exit_code);
}
