/* doctor.c: `assay doctor`, which shows the faults that this machine and user can inject, and how to enable
 * the others. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/manual/manual.h"
#include "harness/cluster/nemesis/availability.h"
#include "harness/cluster/nemesis/survey.h"
#include "harness/cluster/reference/zookeeper.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/program.h"

#define EVERY_FAULT "all,zookeeper,store"
#define NEEDS_NAMESPACES "needs namespaces"

#define DEVICE_FLAGS "--device /dev/fuse --device /dev/net/tun"
#define CONTAINER_FLAGS_ROOT                                                                                 \
  "--cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined " DEVICE_FLAGS
#define CONTAINER_FLAGS_USER                                                                                 \
  "--security-opt seccomp=unconfined --security-opt apparmor=unconfined "                                    \
  "--security-opt systempaths=unconfined " DEVICE_FLAGS

struct doctor {
  struct cluster_settings cluster;
  const char *nemesis;
  struct words requested; /* fault, family and mix names; exit with 2 if one is unavailable */
  bool json;
};

/* ---- The probe ---- */

/* Runs another probe with `settings` and copies the member "machine" of its result to `probed`. Returns false
 * if that probe fails. */
static bool probe_machine(const struct cluster_settings *settings, json_t *probed) {
  json_t *other = survey_machine(settings, EVERY_FAULT, NULL), *machine = json_object_get(other, "machine");
  const bool found = machine != NULL;
  if (found)
    json_object_set(probed, "machine", machine);
  json_decref(other);
  return found;
}

/* --link tap and --journal shared can keep the whole cluster from being set up. This function probes without
 * them, so that the report blames only the requirement that is missing. */
static void isolate_error(const struct cluster_settings *settings, json_t *probed) {
  struct cluster_settings simpler = *settings;
  simpler.journal.is_shared = false;
  if (settings->journal.is_shared && probe_machine(&simpler, probed))
    return;
  simpler.link = LINK_VETH;
  if (settings->link != LINK_TAP || !probe_machine(&simpler, probed))
    return;
  json_t *reason =
      json_sprintf("no cluster can start with --link tap: %s", document_string(probed, "error", ""));
  json_object_set(json_object_get(probed, "machine"), "netem-or-tun", reason);
  json_object_set_new(probed, "error", reason);
}

/* ---- The report ---- */

/* Returns why a fault is unavailable, or NULL. If the cluster cannot be set up, that error applies to every
 * fault. */
static const char *fault_reason(const json_t *probed, const char *fault) {
  return document_string(json_object_get(probed, "faults"), fault, document_string(probed, "error", NULL));
}

/* Returns one item of the report. `reason` is NULL if the item is available. */
static json_t *item_json(const char *name, const char *reason) {
  return json_pack("{s:s, s:b, s:o}", "name", name, "available", reason == NULL, "reason",
                   reason ? document_text(reason) : json_null());
}

static const char *machine_reason(const json_t *probed, const char *name) {
  const json_t *machine = json_object_get(probed, "machine");
  return machine ? document_string(machine, name, NULL) : document_string(probed, "error", NULL);
}

static json_t *requirements_json(const struct cluster_settings *settings, const json_t *probed) {
  json_t *items = json_array();
  struct error error = {0};
  char master[4096];
  const bool namespaces = settings->provider == PROVIDER_NETNS || sandbox_supported(&error) == 0;
  json_array_append_new(items, item_json("namespaces", namespaces ? NULL : error.message));
  for (size_t i = 0; i < MACHINE_CAPABILITIES; i++) {
    const char *name = machine_capabilities[i].name;
    const char *reason = machine_reason(probed, name);
    if (!namespaces && machine_capabilities[i].needs_namespaces)
      reason = NEEDS_NAMESPACES;
    json_array_append_new(items, item_json(name, reason));
  }
  json_array_append_new(items,
                        item_json("zookeeper", zookeeper_installed(&error) == 0 ? NULL : error.message));
  const char *no_master = NULL;
  if (find_program(NULL, "assay-master", "master", master, sizeof master, NULL) != 0)
    no_master = "this installation has no assay-master: test another system (assay run --system NAME), or "
                "build Assay with the reference master";
  json_array_append_new(items, item_json("reference-master", no_master));
  json_array_append_new(items,
                        item_json("fuse-abort", sandbox_can_abort_fuse(&error) == 0 ? NULL : error.message));
  json_array_append_new(items, item_json("clock-tracer", machine_reason(probed, "clock-tracer")));
  char *skopeo = program_find("skopeo"), *umoci = program_find("umoci");
  json_array_append_new(
      items,
      item_json("image-tools",
                skopeo && umoci ? NULL : "to fetch container images, install the packages skopeo and umoci"));
  free(skopeo);
  free(umoci);
  return items;
}

/* Describes a family, a mix or a single fault. It is available if at least one of its faults is. */
static json_t *selection_json(const char *name, const json_t *probed) {
  const struct fault_description *faults[FAULTS_MAX];
  const size_t count = fault_list_select(strcmp(name, "swarm") == 0 ? "all" : name, 0, faults);
  json_t *unavailable = json_object();
  for (size_t i = 0; i < count; i++) {
    const char *reason = fault_reason(probed, faults[i]->name);
    if (reason)
      json_object_set_new(unavailable, faults[i]->name, json_string(reason));
  }
  const bool none = count > 0 && json_object_size(unavailable) == count;
  json_t *item = item_json(name, none ? fault_reason(probed, faults[0]->name) : NULL);
  document_set(item, "faults", count);
  json_object_set_new(item, "unavailable", unavailable);
  return item;
}

static bool in_container(void) {
  return file_exists("/.dockerenv") || file_exists("/run/.containerenv") || getenv("container") ||
         getenv("KUBERNETES_SERVICE_HOST");
}

/* Returns true if `docker run --device` could help: the device cannot be opened for a reason other than
 * EACCES. EACCES comes from the device's file mode, which that flag does not change. */
static bool needs_device_flag(const char *path) {
  const int fd = open(path, O_RDWR | O_CLOEXEC);
  if (fd >= 0)
    close(fd);
  return fd < 0 && errno != EACCES;
}

/* Returns the flags of `docker run` if this is a container that lacks something they provide, or NULL. */
static const char *container_flags(const struct cluster_settings *settings, const json_t *probed) {
  const json_t *machine = json_object_get(probed, "machine");
  if (!in_container())
    return NULL;
  if (settings->provider_reason[0] != '\0')
    return geteuid() == 0 ? CONTAINER_FLAGS_ROOT : CONTAINER_FLAGS_USER;
  const bool no_fuse = json_object_get(machine, "fuse") && needs_device_flag("/dev/fuse");
  const bool no_tun = json_object_get(machine, "netem-or-tun") && needs_device_flag("/dev/net/tun");
  return no_fuse || no_tun ? DEVICE_FLAGS : NULL;
}

static json_t *report_json(const struct doctor *doctor, const json_t *probed) {
  const struct cluster_settings *settings = &doctor->cluster;
  json_t *families = json_array(), *requested = json_array();
  const char *family = "";
  bool ok = true;
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    if (strcmp(fault->family, family) != 0)
      json_array_append_new(families, selection_json(fault->family, probed));
    family = fault->family;
  }
  for (size_t i = 0; i < doctor->requested.count; i++) {
    json_t *item = selection_json(doctor->requested.items[i], probed);
    ok = ok && document_boolean(item, "available", false);
    json_array_append_new(requested, item);
  }
  return json_pack("{s:b, s:o, s:I, s:s, s:s?, s:I, s:o, s:o, s:o, s:s?}", "ok", ok, "system",
                   document_text(settings->system->name), "nodes", (json_int_t)settings->nodes, "provider",
                   provider_name(settings->provider), "link", document_string(probed, "link", NULL), "uid",
                   (json_int_t)geteuid(), "requirements", requirements_json(settings, probed), "families",
                   families, "requested", requested, "container_flags", container_flags(settings, probed));
}

/* ---- The report as text ---- */

/* Prints a reason, or refers to the requirement above that has the same one. */
static void print_reason(const json_t *report, const char *reason) {
  const json_t *item;
  size_t i;
  json_array_foreach(json_object_get(report, "requirements"), i, item) {
    if (strcmp(document_string(item, "reason", ""), reason) == 0) {
      printf("see %s above\n", document_string(item, "name", ""));
      return;
    }
  }
  printf("%s\n", shown(reason));
}

/* Prints one line for each reason, with the faults that have it. */
static void print_unavailable(const json_t *report, json_t *unavailable) {
  json_t *printed = json_object(), *reason, *other_reason;
  const char *fault, *other;
  json_object_foreach(unavailable, fault, reason) {
    if (json_object_get(printed, fault))
      continue;
    const char *separator = "      ";
    json_object_foreach(unavailable, other, other_reason) {
      if (!json_equal(reason, other_reason))
        continue;
      printf("%s%s", separator, other);
      separator = ", ";
      json_object_set_new(printed, other, json_true());
    }
    printf(": ");
    print_reason(report, json_string_value(reason));
  }
  json_decref(printed);
}

static bool meets(const json_t *report, const char *requirement) {
  const json_t *item;
  size_t i;
  json_array_foreach(json_object_get(report, "requirements"), i, item) {
    if (strcmp(document_string(item, "name", ""), requirement) == 0)
      return document_boolean(item, "available", false);
  }
  return false;
}

static void print_selections(const json_t *report, const char *member, const char *title, bool details) {
  const json_t *items = json_object_get(report, member), *item;
  size_t i;
  if (json_array_size(items) > 0)
    printf("\n%s\n", title);
  json_array_foreach(items, i, item) {
    json_t *unavailable = json_object_get(item, "unavailable");
    const size_t all = (size_t)document_integer(item, "faults", 0), missing = json_object_size(unavailable);
    printf("  %-17s ", shown(document_string(item, "name", "")));
    if (missing == 0) {
      const bool is_limited = strncmp(document_string(item, "name", ""), "clock", strlen("clock")) == 0 &&
                              !meets(report, "clock-tracer");
      printf("ok%s\n", is_limited ? ", except on Go, static and musl programs: see clock-tracer above" : "");
    } else if (missing == all) {
      printf("unavailable: ");
      print_reason(report, document_string(item, "reason", ""));
    } else {
      printf("%zu of %zu faults%s\n", all - missing, all, details ? ", without" : "");
      if (details)
        print_unavailable(report, unavailable);
    }
  }
}

static void print_report(const json_t *report) {
  const json_t *item;
  size_t i;
  printf("system %s, %s, provider %s, uid %lld\n\nrequirements\n",
         shown(document_string(report, "system", "")),
         quantity_of(document_integer(report, "nodes", 0), "node").text,
         document_string(report, "provider", ""), (long long)document_integer(report, "uid", 0));
  json_array_foreach(json_object_get(report, "requirements"), i, item) {
    const char *reason = document_string(item, "reason", NULL);
    printf("  %-17s %s%s\n", document_string(item, "name", ""), reason ? "unavailable: " : "ok",
           reason ? shown(reason) : "");
  }
  print_selections(report, "families", "fault families", true);
  print_selections(report, "requested", "requested", false);
  printf("\nNot checked: whether the system is installed and starts (assay system try).\n");
  const char *flags = document_string(report, "container_flags", NULL);
  if (flags)
    printf(
        "\nThis is a container. Start it with these flags:\n  docker run %s ...\n"
        "If it already has them, apply the fixes above on the host: sysctl settings and modules belong to its kernel.\n",
        flags);
}

/* ---- The command ---- */

static int add_requested(struct doctor *doctor, const char *list, struct error *error) {
  const int status = fault_list_check(list, error);
  if (status == 0)
    availability_split(list, &doctor->requested);
  return status;
}

static int check_settings(struct doctor *doctor, char **names, int count, struct error *error) {
  const char *provider = doctor->cluster.provider_name;
  if (strcmp(provider, "ssh") == 0 || strcmp(provider, "vagrant") == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--provider %s: only this machine can be probed; assay run checks the hosts before it "
                     "starts the nodes",
                     provider);
  if (cluster_settings_system(&doctor->cluster, error) != 0)
    return ERR_BAD_INPUT;
  int status = doctor->nemesis ? add_requested(doctor, doctor->nemesis, error) : 0;
  for (int i = 0; i < count && status == 0; i++)
    status = add_requested(doctor, names[i], error);
  if (status != 0)
    return status;
  /* Missing namespaces are a finding of the report, so netns falls back to host as auto does. */
  if (strcmp(provider, "netns") == 0)
    doctor->cluster.provider_name = "auto";
  status = cluster_settings_resolve(&doctor->cluster, error);
  return status == ERR_NOT_FOUND ? ERR_BAD_INPUT : status;
}

/* Runs the probe and prints the report. Returns 0, EXIT_UNKNOWN if a requested fault is unavailable, or
 * ERR_IO if the probe fails. */
static int examine(const struct doctor *doctor, struct error *error) {
  json_t *probed = survey_machine(&doctor->cluster, EVERY_FAULT, error);
  if (!probed)
    return ERR_IO;
  if (json_object_get(probed, "error"))
    isolate_error(&doctor->cluster, probed);
  json_t *report = report_json(doctor, probed);
  const bool ok = document_boolean(report, "ok", false);
  json_decref(probed);
  if (doctor->json) {
    document_print(report);
  } else {
    print_report(report);
    json_decref(report);
  }
  return ok ? 0 : EXIT_UNKNOWN;
}

int doctor_command(int argc, char **argv) {
  struct doctor doctor = {.cluster = {CLUSTER_SETTINGS_DEFAULTS}};
  struct cluster_settings *cluster = &doctor.cluster;
  const struct flag flags[] = {
      {"nemesis", FLAG_STRING, &doctor.nemesis, "FAULTS",
       "faults to check, in the syntax of assay run; same as the FAULTS arguments", 0, 0},
      {"system", FLAG_STRING, &cluster->system_name, "NAME",
       "probe for this system or folder (default: the reference master)", 0, 0},
      {"nodes", FLAG_INT, &cluster->nodes, "N", "number of nodes (default: the system's)", 1,
       CLUSTER_NODES_MAX},
      {"provider", FLAG_STRING, &cluster->provider_name, "NAME",
       "where nodes run: netns, host or auto (default)", 0, 0},
      {"link", FLAG_STRING, &cluster->link_name, "NAME", "link type: veth, tap or auto (default)", 0, 0},
      {"journal", FLAG_STRING, &cluster->journal.kind, "KIND",
       "raft (default) or shared, which the fault families zookeeper and store need", 0, 0},
      {"old-master", FLAG_STRING, &cluster->old_master, "PROGRAM",
       "older master executable, for the old-build fault", 0, 0},
      {"old", FLAG_LIST, &cluster->old, "NAME=VALUE",
       "variable that selects an older build of another system, for the old-build fault", 0, 0},
      JSON_FLAG(&doctor.json),
  };
  const struct flag_set set = {
      .program = "assay doctor",
      .examples = doctor_examples,
      .summary =
          "Shows which faults this machine and user can inject, and the cause and the fix for the others.\n"
          "FAULTS are families, mixes or single faults. Exit codes: 0 the report was printed, 2 one of\n"
          "FAULTS is unavailable, 3 the probe failed, 64 usage error.",
      .positional = "[FAULTS…]",
      .flags = flags,
      .count = ARRAY_SIZE(flags)};
  int count;
  int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  struct error error = {0};
  code = check_settings(&doctor, argv + 1, count, &error);
  if (code == 0)
    code = examine(&doctor, &error);
  words_free(&doctor.requested);
  if (code >= 0)
    return code;
  manual_print_error(set.program, error.message);
  return code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
}
