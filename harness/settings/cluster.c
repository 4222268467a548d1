#include "harness/settings/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/words.h"
#include "harness/settings/vagrant.h"

/* ---- Hosts ---- */

struct cluster_hosts host_flags_hosts(const struct host_flags *flags) {
  return (struct cluster_hosts){.hosts = flags->hosts.items,
                                .ssh = flags->ssh,
                                .config = flags->config,
                                .agent = flags->agent,
                                .directory = flags->directory,
                                .own_clocks = flags->clocks != NULL};
}

int cluster_settings_system(struct cluster_settings *settings, struct error *error) {
  struct system_description *found = NULL;
  const int status =
      settings->system || !settings->system_name ? 0 : system_find(settings->system_name, &found, error);
  if (found && system_hides_folder(settings->system_name))
    fprintf(stderr, "assay: warning: %s is the shipped system; write ./%s for the folder here\n",
            settings->system_name, settings->system_name);
  if (!settings->system)
    settings->system = found ? found : system_own();
  const struct system_description *system = settings->system;
  catalogue_clear_actions();
  for (size_t i = 0; i < system->action_count; i++)
    catalogue_add_action(system->actions[i].name, system->actions[i].undo != NULL, system->external);
  return status;
}

int cluster_settings_check_faults(const struct system_description *system, struct error *error) {
  struct error why = {0};
  if (!system->faults)
    return 0;
  if (system->external && system->action_count == 0 && strcmp(system->faults, "none") != 0)
    error_set(&why, ERR_BAD_INPUT,
              "an external system gets faults only from --inject and its actions: remove this line");
  else if (fault_list_check(system->faults, &why) == 0)
    return 0;
  return error_set(error, ERR_BAD_INPUT, "%s/system:%d: faults: %s", system->directory, system->faults_line,
                   why.message);
}

int cluster_settings_nodes(struct cluster_settings *settings, struct error *error) {
  int status = cluster_settings_system(settings, error);
  if (status == 0 && strcmp(settings->provider_name, "vagrant") == 0)
    status = vagrant_hosts(&settings->hosts, error);
  if (settings->nodes == 0)
    settings->nodes =
        settings->hosts.hosts.count > 0 ? (int64_t)settings->hosts.hosts.count : settings->system->nodes;
  const struct system_description *system = settings->system;
  if (status == 0 && (size_t)settings->nodes < system_min_nodes(system))
    return error_set(error, ERR_BAD_INPUT,
                     "--nodes %d counts the nodes of all roles and leaves none for the role %s: use %zu or "
                     "more",
                     (int)settings->nodes, system->roles[0].name, system_min_nodes(system));
  if (status == 0 && system_lists_nodes(system) && settings->nodes != system->nodes)
    return error_set(
        error, ERR_BAD_INPUT,
        "--nodes %d does not match the %d nodes that the key 'hostnames' or 'port' lists: omit it",
        (int)settings->nodes, (int)system->nodes);
  if (status == 0 && system->addresses.count > 0 && (size_t)settings->nodes != system->addresses.count)
    return error_set(error, ERR_BAD_INPUT,
                     "--nodes %d does not match the %zu addresses in the key 'external'",
                     (int)settings->nodes, system->addresses.count);
  return status;
}

static int check_hosts(const struct cluster_settings *settings, struct error *error) {
  struct host_flags given = settings->hosts;
  const struct host_flags none = {0}, *flags = &settings->hosts;
  const struct flag all_flags[] = {HOST_FLAGS(&given)};
  struct words words = {0};
  int status = 0;
  words_add_flags(&words, all_flags, ARRAY_SIZE(all_flags), &given, &none);
  if (settings->provider != PROVIDER_SSH && words.count > 0)
    status = error_set(error, ERR_BAD_INPUT, "%s %s", words.items[0],
                       settings->system->external ? "does not apply to a system that already runs: omit it"
                                                  : "requires --provider ssh");
  words_free(&words);
  if (status != 0)
    return status;
  if (settings->nodes > CLUSTER_NODES_MAX)
    return error_set(error, ERR_BAD_INPUT, "at most %d hosts are supported, not %d", CLUSTER_NODES_MAX,
                     (int)settings->nodes);
  if (settings->provider != PROVIDER_SSH)
    return 0;
  if (flags->clocks && strcmp(flags->clocks, "own") != 0)
    return error_set(error, ERR_BAD_INPUT, "--clocks accepts only own, not '%s'", flags->clocks);
  const struct cluster_hosts all = host_flags_hosts(flags);
  return cluster_check_hosts(&all, (size_t)settings->nodes, error);
}

/* ---- Other systems ---- */

int refuse_master_flags(const struct cluster_settings *settings, const struct flag *flags, size_t count,
                        const char *const *names, const void *object, const void *usual,
                        struct error *error) {
  for (size_t i = 0; i < count; i++)
    for (const char *const *name = names; *name; name++)
      if (strcmp(flags[i].name, *name) == 0 && !flag_is_default(&flags[i], object, usual))
        return error_set(error, ERR_BAD_INPUT,
                         "--%s applies only to the reference master and cannot be combined with %s", *name,
                         settings->system_flag ?: "--system");
  return 0;
}

static int check_system(const struct cluster_settings *settings, struct error *error) {
  static const char *const of_masters[] = {"workers",         "master",      "old-master",
                                           "journal",         "fence",       "session-policy",
                                           "session-timeout", "master-flag", NULL};
  struct cluster_settings given = *settings;
  const struct cluster_settings usual = {CLUSTER_SETTINGS_DEFAULTS};
  const struct flag flags[] = {CLUSTER_FLAGS(&given)};
  return refuse_master_flags(settings, flags, ARRAY_SIZE(flags), of_masters, &given, &usual, error);
}

/* ---- Programs ---- */

int find_program(const char *given, const char *name, const char *flag, char *path, size_t size,
                 struct error *error) {
  if (given) {
    char *absolute = realpath(given, NULL);
    if (!absolute || access(absolute, X_OK) != 0 || strlen(absolute) >= size) {
      free(absolute);
      return error_set_errno(error, ERR_NOT_FOUND, "--%s %s cannot be executed", flag, given);
    }
    snprintf(path, size, "%s", absolute);
    free(absolute);
    return 0;
  }
  char *directory = program_directory();
  snprintf(path, size, "%s/%s", directory ? directory : ".", name);
  free(directory);
  if (access(path, X_OK) == 0)
    return 0;
  if (errno != ENOENT)
    return error_set_errno(error, ERR_NOT_FOUND, "%s cannot be executed (--%s names another program)", path,
                           flag);
  return error_set(
      error, ERR_NOT_FOUND,
      "%s is missing, so the reference master cannot be used. Test another system (assay run --system etcd), "
      "install the master (docs/how-to/install.md), or name the program with --%s",
      path, flag);
}

/* Finds the master executable. With the ssh provider it is on the remote hosts, so `path` is an absolute path
 * there, or "" for the one next to the agent. */
static int find_master(const char *given, const char *flag, enum provider provider, char path[4096],
                       struct error *error) {
  if (provider != PROVIDER_SSH)
    return find_program(given, "assay-master", flag, path, 4096, error);
  if (given && (given[0] != '/' || strlen(given) >= 4096))
    return error_set(error, ERR_BAD_INPUT,
                     "--%s %s: with --provider ssh this must be an absolute path on the hosts", flag, given);
  snprintf(path, 4096, "%s", given ? given : "");
  return 0;
}

/* ---- Names ---- */

const char *provider_name(enum provider provider) {
  static const char *const names[] = {
      [PROVIDER_NETNS] = "netns", [PROVIDER_HOST] = "host", [PROVIDER_SSH] = "ssh"};
  return names[provider];
}

static int choose_link(struct cluster_settings *settings, struct error *error) {
  static const char *const names[] = {[LINK_AUTO] = "auto", [LINK_VETH] = "veth", [LINK_TAP] = "tap"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (strcmp(settings->link_name, names[i]) == 0) {
      settings->link = (enum link_kind)i;
      return 0;
    }
  return error_set(error, ERR_BAD_INPUT, "--link must be auto, veth or tap, not '%s'", settings->link_name);
}

static int choose_provider(struct cluster_settings *settings, struct error *error) {
  const char *name = settings->provider_name;
  const bool automatic = strcmp(name, "auto") == 0;
  settings->provider_reason[0] = '\0';
  /* An external system needs the host provider, because a sandbox has no route to it. */
  if (settings->system->external && !automatic && strcmp(name, "host") != 0)
    return error_set(error, ERR_BAD_INPUT, "--provider %s does not apply to an external system", name);
  if (strcmp(name, "host") == 0 || settings->system->external) {
    settings->provider = PROVIDER_HOST;
    return 0;
  }
  if (strcmp(name, "ssh") == 0 || strcmp(name, "vagrant") == 0) {
    settings->provider = PROVIDER_SSH;
    return 0;
  }
  if (!automatic && strcmp(name, "netns") != 0)
    return error_set(error, ERR_BAD_INPUT, "--provider must be auto, netns, host, ssh or vagrant, not '%s'",
                     name);
  struct error why = {0};
  const int status = sandbox_supported(&why);
  if (status != 0 && !automatic)
    return error_set(error, ERR_UNSUPPORTED, "--provider netns does not work here: %s", why.message);
  settings->provider = status == 0 ? PROVIDER_NETNS : PROVIDER_HOST;
  text_format(settings->provider_reason, sizeof settings->provider_reason, "%s", why.message);
  return 0;
}

int cluster_settings_resolve(struct cluster_settings *settings, struct error *error) {
  int status = cluster_settings_system(settings, error);
  if (settings->inside)
    settings->provider = PROVIDER_NETNS;
  else if (status == 0)
    status = choose_provider(settings, error);
  if (status == 0 && !settings->system->ours)
    status = check_system(settings, error);
  if (status == 0 && settings->workers > 0 && settings->provider == PROVIDER_SSH)
    status = error_set(error, ERR_BAD_INPUT,
                       "--workers starts workers only on this machine: on remote hosts, start "
                       "assay-worker by hand");
  if (status == 0)
    status = journal_flags_check(&settings->journal, error);
  if (status == 0 && settings->journal.is_shared && settings->provider == PROVIDER_SSH)
    status = error_set(error, ERR_BAD_INPUT,
                       "--journal shared needs ZooKeeper and a directory that all masters share: "
                       "on remote hosts, set up both and start the masters by hand (assay-master "
                       "--help)");
  if (status == 0 && settings->system->shares_directory && settings->provider == PROVIDER_SSH)
    status = error_set(
        error, ERR_BAD_INPUT,
        "the key shared-directory works only on this machine: for remote hosts, mount a network file system on each, and name it in the description instead");
  if (status == 0 && settings->system->has_node_mounts && settings->provider != PROVIDER_NETNS)
    status = error_set(
        error, ERR_BAD_INPUT,
        "builtin posix node:DIR needs the provider netns: use that, or mount the file system yourself and give --dir");
  if (status == 0)
    status = choose_link(settings, error);
  if (status == 0)
    status = cluster_settings_nodes(settings, error);
  if (status == 0)
    status = check_hosts(settings, error);
  for (size_t i = 0; status == 0 && i < settings->old.count; i++)
    if (!strchr(settings->old.items[i], '='))
      status = error_set(error, ERR_BAD_INPUT, "--old %s: expected NAME=VALUE, as in ETCD=/opt/old/etcd",
                         settings->old.items[i]);
  if (status == 0 && settings->old_master)
    status =
        find_master(settings->old_master, "old-master", settings->provider, settings->old_master_path, error);
  return status;
}

int cluster_settings_check(struct cluster_settings *settings, struct error *error) {
  const int status = cluster_settings_resolve(settings, error);
  if (status != 0)
    return status;
  const int line = system_container_line(settings->system);
  if (line != 0 && settings->provider != PROVIDER_NETNS)
    return error_set(error, settings->provider_reason[0] ? ERR_UNSUPPORTED : ERR_BAD_INPUT,
                     "%s/system:%d: this key needs the provider netns: %s", settings->system->directory, line,
                     settings->provider_reason[0] ? settings->provider_reason : "omit --provider");
  if (system_pin_images(settings->system, settings->old.items, error) != 0)
    return ERR_NOT_FOUND;
  /* Skip the check for required programs on remote hosts, which have their own, and inside a sandbox, whose
   * parent has already done it. */
  if (!settings->system->ours)
    return settings->provider == PROVIDER_SSH || settings->inside
               ? 0
               : system_check_needs(settings->system, error);
  return find_master(settings->master, "master", settings->provider, settings->master_path, error);
}

void cluster_settings_warn_of_access(const struct cluster_settings *settings, const char *program) {
  const struct system_description *system = settings->system;
  if (system->engine_line != 0)
    fprintf(
        stderr,
        "%s: warning: %s/system:%d: a container engine runs the server outside the node, where faults miss it. "
        "Name its image with the key 'image' instead (docs/how-to/images.md)\n",
        program, shown(system->directory), system->engine_line);
  if (!system->has_open_access || system->external || settings->provider == PROVIDER_NETNS)
    return;
  fprintf(
      stderr,
      "%s: warning: the ports of %s are open without a secret password, so anyone who can reach %s can act as its administrator%s; the provider netns isolates them\n",
      program, system->ours ? "the reference master" : shown(system->name),
      settings->provider == PROVIDER_SSH ? "the hosts" : "them on this machine",
      system->ours ? "" : " and may be able to run programs there");
}

int cluster_settings_check_speed(const struct cluster_settings *settings, struct error *error) {
  const struct system_description *system = settings->system;
  const char *reason = NULL;
  if (system->external)
    reason = "Assay does not control the clocks of a system that already runs";
  else if (settings->hosts.hosts.count > 0 || has_word(" ssh vagrant ", text_of(settings->provider_name)))
    reason = "the clocks of other hosts cannot run that fast";
  else if (system->traits.has_linked_client)
    reason = "the client of the reference master keeps the true time";
  else if (system->has_mounts)
    reason = "the kernel keeps the true time for the caches and locks of mounts";
  return reason ? error_set(error, ERR_BAD_INPUT, "omit --speed, because %s", reason) : 0;
}
