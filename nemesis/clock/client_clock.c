/* client_clock.c: gives the client programs of a run with fast time the clock that its nodes share. A client
 * with a lease would otherwise use it after the nodes have ended it. */
#include <stdlib.h>

#include "nemesis/clock/tracing.h"
#include "nemesis/cluster/sandbox.h"
#include "nemesis/nemesis.h"
#include "systems/description.h"

struct client_clock {
  struct clock_shim shim;     /* Not open if the tracer handles all programs */
  struct clock_tracer tracer; /* Not running if this machine cannot trace */
};

static void preload_shim(const struct client_clock *clock, const char *page) {
  char **environment = clock_environment("LD_PRELOAD", clock->shim.path, page);
  for (char **entry = environment; *entry; entry++) {
    char *value = strchr(*entry, '=');
    *value = '\0';
    setenv(*entry, value + 1, 1);
  }
  clock_environment_free(environment);
}

static int follow_children(struct client_clock *clock, const char *page, struct error *error) {
  const int status = clock_tracer_start(&clock->tracer, page, clock->shim.path, error);
  if (status != 0 || clock_tracer_join(&clock->tracer))
    return status;
  return error_set_errno(error, ERR_IO, "the clock tracer cannot follow the client programs");
}

int client_clock_open(const char *directory, const struct system_description *system,
                      struct client_clock **opened, struct error *error) {
  struct client_clock *clock = *opened = xcalloc(1, sizeof *clock);
  char *absolute = path_absolute(directory), *page = path_join(absolute, CLIENT_CLOCK_FILE);
  /* The tracer must not load the shim itself, so it starts before the environment changes. */
  int status = system->clock == SYSTEM_CLOCK_TRACER
                   ? 0
                   : clock_shim_open(&clock->shim, sandbox_temporary_directory(), error);
  if (status == 0 && clock_tracer_supported(NULL) == 0)
    status = follow_children(clock, page, error);
  if (status == 0 && clock->shim.path)
    preload_shim(clock, page);
  free(absolute);
  free(page);
  return status;
}

void client_clock_close(struct client_clock *clock) {
  if (!clock)
    return;
  clock_tracer_leave(&clock->tracer);
  clock_shim_close(&clock->shim);
  free(clock);
}
