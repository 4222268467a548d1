#include "harness/cluster/image/enter.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/assertions.h"
#include "base/process/node_links.h"
#include "base/process/spawn.h"
#include "harness/cluster/image/root.h"
#include "harness/cluster/image/user.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "nemesis/nemesis.h"
#include "nemesis/output/output.h"

#define PREFIX "ASSAY_"
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789"

struct entering {
  const char *folder, *command;
  int64_t role;
  bool is_first;
  struct flag_list old;
  struct system_description *system;
};

/* ---- The environment ---- */

static void set(json_t *environment, const char *name, size_t size, const char *value) {
  json_object_setn_new_nocheck(environment, name, size, json_string_nocheck(value));
}

static void keep(json_t *environment, const char *name) {
  if (getenv(name))
    set(environment, name, strlen(name), getenv(name));
}

/* Adds Assay's variables. A short name that is not exported becomes a variable of the shell, unless the image
 * has it. */
static void add_own_variables(json_t *environment, struct bytes *script) {
  for (char **entry = environ; *entry; entry++) {
    const size_t size = strspn(*entry, NAME_CHARACTERS);
    if (strncmp(*entry, PREFIX, strlen(PREFIX)) != 0 || (*entry)[size] != '=' || size == strlen(PREFIX))
      continue;
    char *name = strndup(*entry, size), *short_name = name + strlen(PREFIX);
    const char *value = strcmp(short_name, "DATA") == 0     ? ROOT_DATA
                        : strcmp(short_name, "SHARED") == 0 ? ROOT_SHARED
                                                            : getenv(name);
    /* The clock tracer leaves a program alone that has this variable. */
    if (strcmp(name, SYSTEM_PRELOAD) != 0) {
      set(environment, name, size, value);
      if (text_equal(text_of(getenv(short_name)), text_of(getenv(name))))
        set(environment, short_name, strlen(short_name), value);
      else if (*short_name > '9')
        bytes_append_format(script, ": \"${%s=$%s}\"; ", short_name, name);
    }
    free(name);
  }
}

static json_t *environment_of(const struct entering *entering, const struct root *root,
                              struct bytes *script) {
  json_t *environment = json_pack("{s:s, s:s}", "PATH", DEFAULT_PATH, "HOSTNAME", root->host);
  const json_t *entry;
  size_t i;
  json_array_foreach(json_object_get(root->config, "Env"), i, entry) {
    const char *text = json_string_value(entry) ?: "", *equals = strchr(text, '=');
    if (equals && equals > text)
      set(environment, text, (size_t)(equals - text), equals + 1);
  }
  add_own_variables(environment, script);
  if (getenv(SDK_OUTPUT))
    set(environment, SDK_OUTPUT, strlen(SDK_OUTPUT), ROOT_SPOOL "/" SPOOL_LINK);
  for (i = 0; i < entering->system->variables.count; i++)
    keep(environment, entering->system->variables.items[i]);
  for (i = 0; i < entering->old.count; i++)
    keep(environment, entering->old.items[i]);
  return environment;
}

static void append_word(struct bytes *words, const char *word) {
  bytes_append_quoted(words, word);
  bytes_append_u8(words, ' ');
}

/* Defines a word that stands for `words` and those of the configuration. Its trailing space lets another
 * follow. */
static void append_alias(struct bytes *script, const char *name, struct bytes *words,
                         const json_t *configured) {
  const json_t *word;
  size_t i;
  json_array_foreach(configured, i, word) {
    append_word(words, json_string_value(word) ?: "");
  }
  bytes_append_format(words, " ");
  bytes_append_format(script, "alias %s=", name);
  bytes_append_quoted(script, (const char *)words->data);
  bytes_append_format(script, "; ");
  bytes_clear(words);
}

/* Returns the variables of the shell. The script exports those for the loader, which must not affect the
 * host's shell. A shell drops names such as a.b, so `exec` passes those through `env`. */
static struct words pass_variables(json_t *environment, const json_t *config, const char *env,
                                   struct bytes *script) {
  struct words entries = {0};
  struct bytes odd = {0};
  const char *name;
  json_t *value;
  json_object_foreach(environment, name, value) {
    struct bytes entry = {0};
    bytes_append_format(&entry, "%s=%s", name, json_string_value(value));
    if (name[strspn(name, NAME_CHARACTERS)] != '\0') {
      append_word(&odd, (const char *)entry.data);
    } else if (strncmp(name, "LD_", 3) == 0) {
      bytes_append_format(script, "export ");
      append_word(script, (const char *)entry.data);
      bytes_append_format(script, "; ");
    } else {
      words_add(&entries, "%s", (const char *)entry.data);
    }
    bytes_free(&entry);
  }
  struct bytes words = {0};
  bytes_append_format(&words, "exec %s ", odd.size > 0 ? env : "");
  bytes_append(&words, odd.data, odd.size);
  append_alias(script, "exec", &words, NULL);
  append_alias(script, "entrypoint", &words, json_object_get(config, "Entrypoint"));
  append_alias(script, "cmd", &words, json_object_get(config, "Cmd"));
  bytes_append_format(script, "alias env='%s'\n", env);
  bytes_free(&words);
  bytes_free(&odd);
  return entries;
}

/* ---- One command ---- */

/* Returns only after an error. */
static int execute(const struct entering *entering, struct root *root, const char *command,
                   struct error *error) {
  struct bytes script = {0};
  struct image_user user;
  umask(022);
  if (!root->digest)
    return error_set(error, ERR_BAD_INPUT, "the description has changed since the cluster started");
  if (root_mount(root, error) != 0)
    return ERR_IO;
  char *own_env = root_find(root, "/usr/bin/env");
  const char *env = own_env ? "/usr/bin/env" : ROOT_LOADER " --library-path " ROOT_LIBRARIES " " ROOT_ENV;
  free(own_env);
  json_t *environment = environment_of(entering, root, &script);
  int status = image_user_find(root, document_string(environment, "PATH", ""), &user, error)
                   ?: image_user_become(&user, error);
  if (status == 0 && !json_object_get(environment, "HOME"))
    set(environment, "HOME", strlen("HOME"), user.home);
  struct words entries = pass_variables(environment, root->config, env, &script);
  bytes_append_format(&script, "%s", command);
  const char *directory = document_string(root->config, "WorkingDir", "");
  if (status == 0 && (chroot(root->path) != 0 || chdir("/") != 0 ||
                      (*directory && (directory_make(directory, NULL) != 0 || chdir(directory) != 0))))
    status = error_set_errno(error, ERR_IO, "cannot change to the directory %s of the image", directory);
  if (status == 0) {
    execle(ROOT_LOADER, ROOT_LOADER, "--library-path", ROOT_LIBRARIES, ROOT_SHELL, "-c", script.data,
           root->name, NULL, entries.items);
    status = error_set_errno(error, ERR_IO, "cannot run the host's shell in the image");
  }
  words_free(&entries);
  json_decref(environment);
  bytes_free(&script);
  return status;
}

/* ---- The order of starts ---- */

static bool listens(const char *address) {
  char host[INET_ADDRSTRLEN];
  unsigned port;
  struct sockaddr_in peer = {.sin_family = AF_INET};
  if (sscanf(address, "%15[0-9.]:%u", host, &port) != 2 || inet_pton(AF_INET, host, &peer.sin_addr) != 1)
    return true;
  peer.sin_port = htons((uint16_t)port);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool accepts = connect(fd, (struct sockaddr *)&peer, sizeof peer) == 0;
  close(fd);
  return accepts;
}

/* In its own role, a node waits only for those before it. */
static void await_role(const struct system_role *role, bool is_own) {
  char *name = system_role_variable(PREFIX "NODES", role), *addresses = xstrdup(getenv(name) ?: ""),
       *state = NULL;
  int left = is_own ? atoi(getenv(PREFIX "ROLE_ID") ?: "1") - 1 : SYSTEM_NODES_MAX;
  for (const char *address = strtok_r(addresses, " ", &state); address && left-- > 0;
       address = strtok_r(NULL, " ", &state))
    for (int tries = 0; !listens(address); tries++, usleep(100000))
      if (tries == 0)
        fprintf(stderr, "assay: waiting until the role %s listens on %s\n", role->name, address);
  free(addresses);
  free(name);
}

static int await_groups(const struct entering *entering, const struct system_role *group,
                        struct error *error);

static int run_task(const struct entering *entering, const struct system_role *task, const char *name,
                    struct error *error) {
  fprintf(stderr, "assay: running the task %s\n", task->name);
  const pid_t pid = spawn_fork(SIGKILL);
  if (pid == 0) {
    struct root root = {entering->system, task, name, task->name,
                        system_image_digest(entering->system, task, false)};
    execute(entering, &root, task->start, error);
    fprintf(stderr, "assay: %s\n", error->message);
    _exit(EXIT_HARNESS);
  }
  int wait_status = 0;
  char how[64];
  if (pid < 0 || TEMP_FAILURE_RETRY(waitpid(pid, &wait_status, 0)) != pid)
    return error_set_errno(error, ERR_IO, "cannot run the task %s", task->name);
  process_describe_end(wait_status, how, sizeof how);
  return wait_status == 0 ? 0 : error_set(error, ERR_IO, "the task %s has failed (%s)", task->name, how);
}

/* Runs a task unless it has succeeded in this cluster, which a file that is not empty records. */
static int complete_task(const struct entering *entering, const struct system_role *task,
                         struct error *error) {
  char name[64], path[128];
  snprintf(name, sizeof name, "task-%s", task->name);
  snprintf(path, sizeof path, NODE_LAYERS_LINK "/%s.done", name);
  const int done = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  int status = flock(done, LOCK_EX) == 0 ? 0 : error_set_errno(error, ERR_IO, "cannot lock %s", path);
  if (status == 0 && lseek(done, 0, SEEK_END) == 0)
    status = await_groups(entering, task, error) ?: run_task(entering, task, name, error);
  if (status == 0 && ftruncate(done, 1) != 0)
    status = error_set_errno(error, ERR_IO, "cannot write %s", path);
  close(done);
  return status;
}

/* A node that restarts waits for no role, because a fault may be holding that one down. */
static int await_groups(const struct entering *entering, const struct system_role *group,
                        struct error *error) {
  int status = 0;
  for (size_t i = 0; i < group->container.after.count && status == 0; i++) {
    const struct system_role *other = system_find_group(entering->system, group->container.after.items[i]);
    assert(other);
    if (other->nodes == 0)
      status = complete_task(entering, other, error);
    else if (entering->is_first || group->nodes == 0)
      await_role(other, other == group);
  }
  return status;
}

/* ---- The command ---- */

static int enter(void *context, struct error *error) {
  struct entering *entering = context;
  if (!file_exists(NODE_LAYERS_LINK))
    return error_set(error, ERR_BAD_INPUT, "this works only in a cluster with images: use assay system try");
  if (system_open(entering->folder, &entering->system, error) != 0)
    return ERR_BAD_INPUT;
  const struct system_description *system = entering->system;
  if (!entering->command) {
    int status = 0;
    for (size_t i = 0; i < system->task_count && status == 0; i++)
      if (system_setup_runs(system, &system->tasks[i]))
        status = complete_task(entering, &system->tasks[i], error);
    system_free(entering->system);
    return status;
  }
  const struct system_role *role =
      &system->roles[(size_t)entering->role < system->role_count ? entering->role : 0];
  char host[HOST_NAME_MAX + 1] = "";
  gethostname(host, sizeof host - 1);
  struct root root = {system, role, getenv(PREFIX "NAME") ?: host, host,
                      system_image_digest(system, role, entering->old.count > 0)};
  if (await_groups(entering, role, error) == 0)
    execute(entering, &root, entering->command, error);
  fprintf(stderr, "assay: %s\n", error->message);
  _exit(EXIT_HARNESS);
}

int image_enter_command(int argc, char **argv) {
  struct entering entering = {0};
  const struct flag flags[] = {
      {"role", FLAG_INT, &entering.role, "N", "index of the node's role", 0, SYSTEM_NODES_MAX - 1},
      {"first", FLAG_BOOL, &entering.is_first, NULL, "wait for the roles that the key 'after' names", 0, 0},
      {"old", FLAG_LIST, &entering.old, "NAME", "a variable that selects the old build", 0, 0}};
  return command_run(
      &(struct command_frame){.program = "assay system enter",
                              .summary =
                                  "Runs a node's command in its image, or without one the tasks of setup. "
                                  "Assay calls this itself, inside a cluster.",
                              .positional = "FOLDER [COMMAND]",
                              .values = {&entering.folder, &entering.command},
                              FLAGS(flags),
                              .run = enter,
                              .context = &entering},
      argc, argv);
}
