#include "harness/cli/system/compose/project.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "harness/common/program.h"

#define NORMALISE "docker compose config --format json"
#define NAME "^[[:alnum:]_][[:alnum:]_.-]{0,59}$"

int project_refuse(const struct project *project, const char *service, const char *key, const char *cause) {
  return error_set(project->error, ERR_BAD_INPUT, "%s: services.%s.%s %s", project->request->file,
                   shortened(shown(service), 60), key, cause);
}

void project_omit(struct project *project, const char *service, const char *text) {
  if (!json_object_get(project->omissions, text))
    json_object_set_new(project->omissions, text, json_array());
  if (!document_lists(json_object_get(project->omissions, text), service))
    json_array_append_new(json_object_get(project->omissions, text), json_string(service));
}

static const char *condition_of(const json_t *keys, const char *other) {
  const json_t *dependency = json_object_get(json_object_get(keys, "depends_on"), other);
  return dependency ? document_string(dependency, "condition", "service_started") : NULL;
}

const char *service_awaits(const struct service *service, const char *other) {
  return condition_of(service->keys, other);
}

/* ---- The file ---- */

/* Appends what Compose prints for a file, which needs no engine. */
static int normalise(const char *file, struct bytes *json, struct error *error) {
  char *standalone = program_find("docker-compose"), path[32];
  char *const commands[][8] = {{"docker", "compose", "--file", (char *)file, "config", "--format", "json"},
                               {"docker-compose", "--file", (char *)file, "config", "--format", "json"}};
  const int output = memfd_create("compose", MFD_CLOEXEC), quiet = memfd_create("errors", MFD_CLOEXEC);
  int wait_status = -1;
  program_run((char *[]){"docker", "compose", "version", NULL}, NULL, quiet, quiet, 20 * NS_PER_S,
              &wait_status, NULL);
  const bool has_plugin = wait_status == 0;
  if (has_plugin || standalone)
    program_run(commands[!has_plugin], NULL, output, STDERR_FILENO, 60 * NS_PER_S, &wait_status, NULL);
  snprintf(path, sizeof path, "/proc/self/fd/%d", output);
  const int status =
      wait_status == 0
          ? file_read(path, json, error)
          : error_set(error, ERR_BAD_INPUT,
                      "%s is not JSON, and %s: give the output of '" NORMALISE "' (Compose 2 or later)", file,
                      has_plugin || standalone ? "Compose cannot convert it" : "Compose is not installed");
  close(output);
  close(quiet);
  free(standalone);
  return status;
}

static int load(struct project *project) {
  const char *file = project->request->file;
  const bool is_input = strcmp(file, "-") == 0;
  struct bytes text = {0};
  int status = file_read(is_input ? "/dev/stdin" : file, &text, project->error) == 0 ? 0 : ERR_BAD_INPUT;
  bytes_consume(&text, text_mark_size(text_of_bytes(&text)));
  bytes_append_format(&text, "%s", "");
  if (status == 0 && !is_input && text.data[strspn((const char *)text.data, " \t\r\n")] != '{') {
    bytes_clear(&text);
    status = normalise(file, &text, project->error);
  }
  json_error_t cause;
  if (status == 0 && !(project->document = json_loadb((const char *)text.data, text.size, 0, &cause)))
    status =
        error_set(project->error, ERR_BAD_INPUT, "%s:%d: %s; give the output of '" NORMALISE "', in UTF-8",
                  file, cause.line, shown(cause.text));
  else if (status == 0 && json_object_size(json_object_get(project->document, "services")) == 0)
    status = error_set(project->error, ERR_BAD_INPUT,
                       "%s has no services: give the output of '" NORMALISE "'", file);
  bytes_free(&text);
  return status;
}

/* ---- Keys ---- */

static const struct form {
  const char *key;
  json_type type, items; /* JSON_NULL for any */
  const char *refusal;
} forms[] = {
    {"image", JSON_STRING, JSON_NULL},
    {"command", JSON_ARRAY, JSON_STRING},
    {"entrypoint", JSON_ARRAY, JSON_STRING},
    {"environment", JSON_OBJECT, JSON_NULL},
    {"user", JSON_STRING, JSON_NULL},
    {"working_dir", JSON_STRING, JSON_NULL},
    {"hostname", JSON_STRING, JSON_NULL},
    {"container_name", JSON_STRING, JSON_NULL},
    {"networks", JSON_OBJECT, JSON_NULL},
    {"ports", JSON_ARRAY, JSON_OBJECT},
    {"expose", JSON_ARRAY, JSON_NULL},
    {"volumes", JSON_ARRAY, JSON_OBJECT},
    {"configs", JSON_ARRAY, JSON_OBJECT},
    {"secrets", JSON_ARRAY, JSON_OBJECT},
    {"tmpfs", JSON_ARRAY, JSON_STRING},
    {"depends_on", JSON_OBJECT, JSON_NULL},
    {"scale", JSON_INTEGER, JSON_NULL},
    {"env_file", .refusal = "is not resolved: give the output of '" NORMALISE "'"},
    {"extends", .refusal = "is not resolved: give the output of '" NORMALISE "'"},
    {"volumes_from", .refusal = "is not supported: list the volumes, or omit the service with --services"},
    {"network_mode",
     .refusal =
         "is not supported, because each node has its own network: remove it and use host names, or omit the service with --services"}};

static int check_key(struct project *project, const char *name, const char *key, json_t *value) {
  const struct form *form = forms;
  while (form < forms + ARRAY_SIZE(forms) && strcmp(form->key, key) != 0)
    form++;
  if (json_is_null(value) || text_equal(text_of(json_string_value(value)), text_of("bridge")))
    return 0;
  if (form == forms + ARRAY_SIZE(forms)) {
    if (strcmp(key, "deploy") != 0 || !json_object_get(value, "replicas") ||
        json_object_size(json_object_get(value, "resources")) > 0)
      project_omit(project, name, shown(key));
    return 0;
  }
  bool fits = json_typeof(value) == form->type;
  for (size_t i = 0; form->items != JSON_NULL && i < json_array_size(value); i++)
    fits &= json_typeof(json_array_get(value, i)) == form->items;
  return fits && !form->refusal
             ? 0
             : project_refuse(project, name, key,
                              form->refusal
                                  ?: "has a form that Compose does not print: give the output of '" NORMALISE
                                     "'");
}

/* Returns true if the address occurs in the services beside its own key. */
static bool is_used(const struct project *project, const char *address) {
  char *text = json_dumps(json_object_get(project->document, "services"), 0);
  size_t count = 0;
  for (const char *at = text; *address && (at = strstr(at, address)); at++)
    count += !isdigit((unsigned char)at[strlen(address)]);
  free(text);
  return count > 1;
}

static int add_hostname(const struct project *project, struct service *service, const char *key,
                        const char *name) {
  if (!name || words_have(&service->hostnames, name))
    return 0;
  if (!description_matches(name, NAME))
    return project_refuse(project, service->name, key,
                          "is not a host name of letters, digits, dots, hyphens and underscores");
  words_add(&service->hostnames, "%s", name);
  return 0;
}

static int find_hostnames(struct project *project, struct service *service) {
  int status = add_hostname(project, service, "hostname", service->is_task ? NULL : document_string(service->keys, "hostname", NULL))
               ?: add_hostname(project, service, "name", service->name)
               ?: add_hostname(project, service, "container_name", document_string(service->keys, "container_name", NULL));
  json_t *networks = json_object_get(service->keys, "networks"), *network;
  const char *unused;
  json_object_foreach(networks, unused, network) {
    const json_t *aliases = json_object_get(network, "aliases");
    const char *address =
        document_string(network, "ipv4_address", document_string(network, "ipv6_address", NULL));
    for (size_t i = 0; i < json_array_size(aliases); i++)
      status = status
                   ?: add_hostname(project, service, "networks.aliases",
                                   json_string_value(json_array_get(aliases, i)));
    if (address && is_used(project, address))
      status =
          status
              ?: project_refuse(
                     project, service->name,
                     json_object_get(network, "ipv4_address") ? "networks.ipv4_address"
                                                              : "networks.ipv6_address",
                     "is not supported, because Assay chooses the addresses: use the name of the service instead");
    else if (address)
      project_omit(project, service->name, "networks: fixed addresses, which no mounted file may use");
  }
  if (json_object_size(networks) > 1)
    project_omit(project, service->name, "networks: all nodes are in one");
  FOR_EACH_SERVICE (other, project)
    if (status == 0 && other < service && strcmp(other->hostnames.items[0], service->hostnames.items[0]) == 0)
      status = project_refuse(project, service->name, "hostname",
                              "is also that of another service: make them differ");
  return status;
}

static int port_of(const json_t *keys) {
  const json_t *port, *exposed = json_array_get(json_object_get(keys, "expose"), 0);
  size_t i;
  json_array_foreach(json_object_get(keys, "ports"), i, port) {
    if (!document_is(port, "protocol", "udp"))
      return (uint16_t)document_integer(port, "target", 0);
  }
  return (uint16_t)(json_is_string(exposed) ? strtol(json_string_value(exposed), NULL, 10)
                                            : json_integer_value(exposed));
}

/* ---- Roles and tasks ---- */

/* Appends the name without the numbers that tell replicas apart, in the form of a role's name. */
static void append_stem(struct bytes *stem, const char *name, bool keeps_digits) {
  for (const char *at = name; *at && stem->size < 21; at++)
    if (isalpha((unsigned char)*at) || (keeps_digits && stem->size > 0 && isdigit((unsigned char)*at)))
      bytes_append_u8(stem, (uint8_t)tolower((unsigned char)*at));
    else if (!isdigit((unsigned char)*at) && stem->size > 0 && stem->data[stem->size - 1] != '-')
      bytes_append_u8(stem, '-');
  stem->size -= stem->size > 0 && stem->data[stem->size - 1] == '-';
  bytes_append_format(stem, "%s", stem->size == 0 ? "server" : "");
}

/* Appends the words that say which program runs, such as "ozone datanode". */
static void append_program(struct bytes *out, const json_t *keys, const char *key) {
  const json_t *words = json_object_get(keys, key);
  for (size_t i = 0, taken = 0; i < json_array_size(words) && taken < 2; i++) {
    const char *word = json_string_value(json_array_get(words, i)) ?: "";
    if (description_matches(word, "^-.*="))
      continue;
    if (!description_matches(word, "^[a-z/][a-z_/-]*([.]sh)?$"))
      break;
    bytes_append_format(out, " %s", word);
    taken++;
  }
}

/* Appends the first word of the script in a command such as sh -c SCRIPT. */
static void append_script_start(struct bytes *out, const json_t *keys, const char *key) {
  const json_t *words = json_object_get(keys, key);
  const char *last = json_string_value(json_array_get(words, json_array_size(words) - 1)) ?: "";
  if (document_lists(words, "-c"))
    bytes_append_format(out, " %.*s", (int)strcspn(last, " \n"), last);
}

static bool mentions(const json_t *keys, const char *name) {
  bool found = false;
  for (const char *const *key = (const char *const[]){"entrypoint", "command", "environment", NULL}; *key;
       key++) {
    char *text = json_dumps(json_object_get(keys, *key), 0);
    const size_t size = strlen(name);
    for (const char *at = text; at && size > 0 && (at = strstr(at + 1, name));)
      found |= !isalnum((unsigned char)at[-1]) && !isalnum((unsigned char)at[size]);
    free(text);
  }
  return found;
}

/* Faults count majorities in each role, so the replicas of one server must share a role. Unrelated servers
 * must not, because their clients would see different data. */
static bool are_replicas(const char *name, const json_t *keys, const char *other_name,
                         const json_t *other_keys) {
  const bool has_numbers = strpbrk(name, "0123456789") && strpbrk(other_name, "0123456789");
  struct bytes kinds[2] = {{0}};
  for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
    const json_t *own = i == 0 ? keys : other_keys;
    if (has_numbers)
      append_stem(&kinds[i], i == 0 ? name : other_name, false);
    bytes_append_format(&kinds[i], " %s %s %s", document_string(own, "image", ""),
                        document_string(own, "user", ""),
                        document_string(json_object_get(own, "build"), "context", ""));
    for (const char *const *key = (const char *const[]){"entrypoint", "command", NULL}; *key; key++) {
      append_program(&kinds[i], own, *key);
      if (!has_numbers)
        append_script_start(&kinds[i], own, *key);
    }
  }
  const bool are_alike = strcmp((const char *)kinds[0].data, (const char *)kinds[1].data) == 0;
  bytes_free(&kinds[0]);
  bytes_free(&kinds[1]);
  return are_alike &&
         (has_numbers || keys == other_keys || mentions(keys, other_name) || mentions(other_keys, name));
}

static int64_t replicas_of(const json_t *keys) {
  return document_integer(json_object_get(keys, "deploy"), "replicas", document_integer(keys, "scale", 1));
}

/* A server that is mistaken for a task only keeps the cluster from starting, but a task that is mistaken for
 * a server would seem to crash. A doubtful service is therefore a task. */
static bool is_one_shot(const struct project *project, const char *name, const json_t *keys) {
  const char *other_name;
  json_t *other;
  bool is_needed = false;
  json_object_foreach(json_object_get(project->document, "services"), other_name, other) {
    if (text_equal(text_of(condition_of(other, name)), text_of("service_completed_successfully")))
      return true;
    is_needed |= condition_of(other, name) || (other != keys && are_replicas(name, keys, other_name, other));
  }
  if (port_of(keys) != 0 || replicas_of(keys) > 1 ||
      description_matches(document_string(keys, "restart", ""), "always|unless"))
    return false;
  return description_matches(name, "(^|[-_.])(init|setup|bootstrap|creat|migrat|seed-|configur)") ||
         (!is_needed && json_object_size(json_object_get(keys, "depends_on")) > 0);
}

static void join_group(struct project *project, struct service *service) {
  service->first = service;
  FOR_EACH_SERVICE (other, project)
    if (other < service->first && other->first == other && !other->is_task && !service->is_task &&
        are_replicas(service->name, service->keys, other->name, other->keys))
      service->first = other;
}

static void name_group(struct project *project, struct service *service) {
  const struct service *last = service;
  FOR_EACH_SERVICE (other, project)
    last = other->first == service ? other : last;
  struct bytes stem = {0};
  append_stem(&stem, last->name, last == service);
  snprintf(service->group, sizeof service->group, "%s", (const char *)stem.data);
  FOR_EACH_SERVICE (other, project)
    if (other < service && strcmp(other->group, service->group) == 0)
      snprintf(service->group, sizeof service->group, "%s-%d", (const char *)stem.data,
               (int)(service - project->services) + 1);
  bytes_free(&stem);
}

static int add_service(struct project *project, const char *name, json_t *keys) {
  const char *key;
  json_t *value;
  if (!description_matches(name, NAME) || !json_is_object(keys))
    return project_refuse(project, name, "name", "is not that of a service");
  json_object_foreach(keys, key, value) {
    if (check_key(project, name, key, value) != 0)
      return ERR_BAD_INPUT;
  }
  const bool is_task = is_one_shot(project, name, keys);
  const int64_t replicas = replicas_of(keys);
  if (replicas < 1)
    project_omit(project, name, "services without replicas");
  for (int64_t replica = 1; replica <= replicas; replica++) {
    size_t alike = 0;
    FOR_EACH_SERVICE (other, project)
      alike += other->is_task == is_task;
    if (alike == (is_task ? SYSTEM_TASKS_MAX : SYSTEM_NODES_MAX))
      return error_set(project->error, ERR_BAD_INPUT,
                       "%s: services has more than %zu %s: select some with --services NAME,NAME",
                       project->request->file, alike,
                       is_task ? "that run once" : "servers, the limit of a cluster");
    struct service *service = &project->services[project->count++];
    *service = (struct service){.name = name, .keys = keys, .port = port_of(keys), .is_task = is_task};
    if (replicas > 1)
      words_add(&service->hostnames, "%s-%d", name, (int)replica);
    if (find_hostnames(project, service) != 0)
      return ERR_BAD_INPUT;
    join_group(project, service);
  }
  return 0;
}

/* Returns the first waiting service, or before it what it depends on, so that the nodes of a role can start
 * in order. */
static const char *next_to_start(json_t *services, json_t *waiting) {
  const char *name = json_object_iter_key(json_object_iter(waiting)), *other;
  json_t *condition;
  for (size_t steps = 0; steps < json_object_size(waiting); steps++) /* The limit ends a cycle. */
    json_object_foreach(json_object_get(json_object_get(waiting, name), "depends_on"), other, condition) {
      if (json_object_get(waiting, other)) {
        name = other;
        break;
      }
    }
  /* The key in `services` outlives the one in `waiting`. */
  return name ? json_object_iter_key(json_object_iter_at(services, name)) : NULL;
}

int project_read(struct project *project) {
  project->omissions = json_object();
  int status = load(project);
  struct words selected = words_of_lists(project->request->services);
  json_t *services = json_object_get(project->document, "services"), *keys;
  for (size_t i = 0; i < selected.count && status == 0; i++)
    if (!json_object_get(services, selected.items[i]))
      status = error_set(project->error, ERR_BAD_INPUT, "--services: %s has no service '%s'",
                         project->request->file, shortened(shown(selected.items[i]), 60));
  const char *name;
  json_t *waiting = json_object();
  json_object_foreach(services, name, keys) {
    if (selected.count == 0 || words_have(&selected, name))
      json_object_set(waiting, name, keys);
    else
      project_omit(project, shown(name), "services that --services does not name");
  }
  while (status == 0 && (name = next_to_start(services, waiting))) {
    status = add_service(project, name, json_object_get(services, name));
    json_object_del(waiting, name);
  }
  json_decref(waiting);
  FOR_EACH_SERVICE (service, project)
    if (status == 0 && service->first == service)
      name_group(project, service);
  words_free(&selected);
  return status;
}

void project_free(struct project *project) {
  FOR_EACH_SERVICE (service, project) {
    words_free(&service->hostnames);
    words_free(&service->volumes);
  }
  json_decref(project->omissions);
  json_decref(project->document);
}
