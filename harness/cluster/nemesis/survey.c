#include "harness/cluster/nemesis/survey.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "harness/cluster/nemesis/availability.h"
#include "harness/cluster/owner.h"
#include "harness/common/document.h"

#define SANDBOX_DIRECTORY "/run/assay-doctor"

const struct machine_capability machine_capabilities[] = {{"nftables", CAN_FILTER, true},
                                                          {"netem-or-tun", CAN_SHAPE, true},
                                                          {"fuse", CAN_DISK, true},
                                                          {"clock-shim", CAN_CLOCK, false}};

struct probe {
  const struct cluster_settings *settings;
  const char *faults, *directory;
  int output; /* a file that receives the result */
};

/* Runs in a separate process, and writes the result. */
static int probe_main(void *context) {
  const struct probe *probe = context;
  struct cluster_settings settings = *probe->settings;
  struct system_description system = *settings.system;
  system.room = 0; /* no node will store anything */
  settings.system = &system;
  const struct owner_options options = {
      .cluster = &settings, .directory = probe->directory, .nemesis = {.families = probe->faults}};
  struct cluster *cluster = NULL;
  struct error error = {0};
  uv_loop_t loop;
  uv_loop_init(&loop);
  json_t *result = json_object();
  if (owner_prepare(&loop, &options, &cluster, &error) == 0) {
    json_t *machine = json_object();
    for (size_t i = 0; i < ARRAY_SIZE(machine_capabilities); i++) {
      const char *reason = cluster_lacks(cluster, machine_capabilities[i].capability);
      if (reason)
        json_object_set_new(machine, machine_capabilities[i].name, document_text(reason));
    }
    if (cluster_lacks_clock_tracer(cluster))
      json_object_set_new(machine, "clock-tracer", document_text(cluster_lacks_clock_tracer(cluster)));
    json_object_set_new(result, "machine", machine);
    json_object_set_new(result, "faults", availability_survey(cluster));
    json_object_set_new(result, "link", json_pack("s?", cluster_link_kind(cluster)));
  } else {
    json_object_set_new(result, "error", document_text(error.message));
  }
  cluster_free(cluster);
  uv_run(&loop, UV_RUN_NOWAIT);
  uv_loop_close(&loop);
  const int status = json_dumpfd(result, probe->output, JSON_COMPACT);
  json_decref(result);
  return status == 0 ? 0 : EXIT_HARNESS;
}

static int probe_on_host(struct probe *probe, int *exit_code, struct error *error) {
  const char *parent = getenv("TMPDIR");
  char *directory = path_join(parent && parent[0] ? parent : "/tmp", "assay-doctor-XXXXXX");
  int status;
  if (mkdtemp(directory)) {
    probe->directory = directory;
    status = sandbox_run_unisolated(probe_main, probe, exit_code, error);
    directory_remove(directory, NULL);
  } else {
    status =
        error_set_errno(error, ERR_IO, "cannot create %s (set TMPDIR to a writable directory)", directory);
  }
  free(directory);
  return status;
}

json_t *survey_machine(const struct cluster_settings *settings, const char *faults, struct error *error) {
  struct probe probe = {settings, faults, SANDBOX_DIRECTORY, memfd_create("assay-doctor", MFD_CLOEXEC)};
  if (probe.output < 0) {
    error_set_errno(error, ERR_IO, "cannot create a file for the result of the probe");
    return NULL;
  }
  int exit_code = 0;
  const int status = settings->provider == PROVIDER_NETNS
                         ? sandbox_run(probe_main, &probe, NULL, &exit_code, error)
                         : probe_on_host(&probe, &exit_code, error);
  json_t *result = NULL;
  if (status == 0 && lseek(probe.output, 0, SEEK_SET) == 0)
    result = json_loadfd(probe.output, 0, NULL);
  if (status == 0 && !result)
    error_set(error, ERR_IO, "the probe exited with status %d and no result", exit_code);
  close(probe.output);
  return result;
}
