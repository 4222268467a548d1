/* compose.c: writes the description. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/cli/system/compose/project.h"

#define FOR_EACH_MEMBER(member, leader, project)                                                             \
  FOR_EACH_SERVICE (member, project)                                                                         \
    if ((member)->first == (leader))

static size_t size_of(struct project *project, const struct service *first) {
  size_t size = 0;
  FOR_EACH_MEMBER (member, first, project)
    size++;
  return size;
}

/* Often only one replica publishes the port that all use. */
static int port_of_role(struct project *project, const struct service *first) {
  int port = 0;
  FOR_EACH_MEMBER (member, first, project)
    port = port ?: member->port;
  return port;
}

/* Returns true if a member of `first` depends on one of `awaited`, with a condition that matches the pattern.
 */
static bool depends(struct project *project, const struct service *first, const struct service *awaited,
                    const char *pattern) {
  FOR_EACH_MEMBER (member, first, project)
    FOR_EACH_MEMBER (other, awaited, project)
      if (service_awaits(member, other->name) &&
          description_matches(service_awaits(member, other->name), pattern))
        return true;
  return false;
}

/* Prefers a replicated role that no other one needs, such as the brokers and not their ZooKeeper. Returns
 * NULL if there are only tasks. */
static const struct service *choose_client_role(struct project *project) {
  const struct service *best = NULL;
  size_t best_rank = 0;
  FOR_EACH_SERVICE (role, project) {
    const size_t size = role->is_task ? 0 : size_of(project, role);
    bool is_needed = false;
    FOR_EACH_SERVICE (other, project)
      is_needed |= other != role && size_of(project, other) > 1 && depends(project, other, role, ".");
    const size_t rank = (size > 1 && !is_needed ? 100 : 0) + 2 * size + (port_of_role(project, role) != 0);
    if (size > 0 && rank >= best_rank) {
      best = role;
      best_rank = rank;
    }
  }
  return best;
}

/* ---- The keys of a role or task ---- */

/* The variable is named after the first role with that image. Compose names an image that it builds
 * PROJECT-SERVICE. */
static int append_image(struct project *project, const struct service *first, struct bytes *out) {
  const char *image = document_string(first->keys, "image", NULL);
  const bool is_built = json_object_get(first->keys, "build") != NULL;
  const struct service *owner = first;
  FOR_EACH_SERVICE (other, project)
    if (image && other->first == other && !other->is_task && (other < owner || owner->is_task) &&
        document_is(other->keys, "image", image))
      owner = other;
  struct bytes reference = {0};
  if (image)
    bytes_append_format(&reference, "%s%s%s", is_built ? "docker-daemon:" : "", image,
                        is_built && !strchr(basename(image), ':') ? ":latest" : "");
  else
    bytes_append_format(&reference, "docker-daemon:%s-%s:latest",
                        document_string(project->document, "name", ""), first->name);
  const bool is_valid =
      (image || is_built) && description_matches((const char *)reference.data, "^[[:alnum:]_./:@+-]+$");
  bytes_append_format(out, "image      ${");
  for (const char *at = owner->group; *at; at++)
    bytes_append_u8(out, *at == '-' ? '_' : (uint8_t)toupper((unsigned char)*at));
  bytes_append_format(out, "_IMAGE:-%s}\n", (const char *)reference.data);
  bytes_free(&reference);
  return is_valid
             ? 0
             : project_refuse(project, first->name, "image", "is missing, or is not the name of an image");
}

static void append_nodes(struct project *project, const struct service *first, struct bytes *out) {
  bytes_append_format(out, "hostnames ");
  const int usual = port_of_role(project, first);
  bool differ = false;
  FOR_EACH_MEMBER (member, first, project) {
    differ |= member->port != 0 && member->port != usual;
    for (size_t i = 0; i < member->hostnames.count; i++)
      bytes_append_format(out, "%c%s", i == 0 ? ' ' : ',', member->hostnames.items[i]);
  }
  bytes_append_format(out, "\n%s",
                      usual != 0
                          ? "port      "
                          : "# The file names no port. If clients connect here, add the line: port NUMBER");
  FOR_EACH_MEMBER (member, first, project)
    if (usual != 0 && (differ || member == first))
      bytes_append_format(out, " %d", member->port ?: usual);
  bytes_append_format(out, "\n");
}

static void append_volumes(struct project *project, const struct service *first, struct bytes *out) {
  FOR_EACH_MEMBER (member, first, project)
    for (size_t i = 0; i < member->volumes.count; i++) {
      const char *volume = member->volumes.items[i];
      bool is_common = true;
      FOR_EACH_MEMBER (other, first, project)
        is_common &= words_have(&other->volumes, volume);
      if (!is_common || member == first)
        bytes_append_format(out, "volume     %s%s%s\n", volume, is_common ? "" : " on ",
                            is_common ? "" : member->hostnames.items[0]);
    }
}

/* An open port replaces a health check. A server that only has to be started is not awaited, as in Compose.
 */
static void append_after(struct project *project, const struct service *first, struct bytes *out) {
  const char *key = "after     ";
  FOR_EACH_SERVICE (other, project) {
    if (other->first != other ||
        !depends(project, first, other, first->is_task || other->is_task ? "." : "healthy"))
      continue;
    if (other->is_task || port_of_role(project, other) != 0) {
      bytes_append_format(out, "%s %s", key, other->group);
      key = "";
    } else {
      project_omit(project, first->name,
                   "depends_on: waiting for a server whose port is unknown; add `port` and `after`");
    }
  }
  bytes_append_format(out, "%s", *key ? "" : "\n");
}

static int append_group(struct project *project, const struct service *first, struct bytes *out) {
  const char *user = document_string(first->keys, "user", "");
  bytes_append_format(out, "\n%-10s %s\n", first->is_task ? "task" : "role", first->group);
  if (append_image(project, first, out) != 0)
    return ERR_BAD_INPUT;
  if (*user && !description_matches(user, "^[[:alnum:]_][[:alnum:]_.-]*(:[[:alnum:]_][[:alnum:]_.-]*)?$"))
    return project_refuse(project, first->name, "user", "is not USER or USER:GROUP");
  if (*user)
    bytes_append_format(out, "user       %s\n", user);
  if (!first->is_task)
    append_nodes(project, first, out);
  append_volumes(project, first, out);
  append_after(project, first, out);
  bytes_append_format(out, "start      . /assay/services/%s.sh\n",
                      first->is_task ? first->hostnames.items[0] : "$HOSTNAME");
  return 0;
}

/* ---- The whole ---- */

static void append_omissions(const struct project *project, const char *prefix, struct bytes *out) {
  const char *text;
  const json_t *services;
  if (json_object_size(project->omissions) > 0)
    bytes_append_format(out, "\n%sLeft out:\n", prefix);
  json_object_foreach(project->omissions, text, services) {
    bytes_append_format(out, "%s  %s (", prefix, text);
    for (size_t i = 0; i < json_array_size(services); i++)
      bytes_append_format(out, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(services, i)));
    bytes_append_format(out, ")\n");
  }
}

static int write_description(struct project *project, const struct service *client_role) {
  struct bytes text = {0};
  bytes_append_format(
      &text,
      "# Made from a Compose file. services/*.sh have the commands, and docs/reference/images.md explains the keys.\n"
      "client        python3 client.py\nmodel         %s\nclient-roles  %s\nenvironment   prefixed\nsetup-time    2m\n",
      project->request->model, client_role->group);
  int status = 0;
  for (int tasks = 0; tasks <= 1; tasks++)
    FOR_EACH_SERVICE (service, project)
      if (status == 0 && service->first == service && service->is_task == tasks)
        status = append_group(project, service, &text);
  append_omissions(project, "# ", &text);
  char *path = path_join(project->request->folder, "system");
  struct system_description *system = NULL;
  struct error cause = {0};
  status = status ?: file_replace(path, text.data, text.size, project->error);
  if (status == 0 && system_open(project->request->folder, &system, &cause) != 0)
    status = error_set(
        project->error, ERR_BAD_INPUT,
        "%s: services gives no valid description (%s); check depends_on and volumes, or use --services",
        project->request->file, cause.message);
  system_free(system);
  bytes_free(&text);
  free(path);
  return status;
}

static void print_summary(struct project *project, const struct service *client_role) {
  struct bytes text = {0};
  FOR_EACH_SERVICE (first, project) {
    if (first->first != first)
      continue;
    bytes_append_format(&text, "%s %s:", first->is_task ? "task" : "role", first->group);
    FOR_EACH_MEMBER (member, first, project)
      bytes_append_format(&text, " %s", member->hostnames.items[0]);
    const int port = port_of_role(project, first);
    if (first == client_role && port != 0)
      bytes_append_format(&text, ", with clients on port %d", port);
    else if (first == client_role)
      bytes_append_format(&text, ", with clients on a port that you must add");
    bytes_append_format(&text, "%s\n",
                        first->is_task ? ", which must end; if it is a server, make it a role" : "");
  }
  append_omissions(project, "", &text);
  printf("%s\n", (const char *)text.data);
  bytes_free(&text);
}

int compose_import(const struct compose_request *request, struct error *error) {
  struct project project = {.request = request, .error = error};
  char *scripts = path_join(request->folder, "services");
  int status = project_read(&project) ?: directory_make(scripts, error);
  FOR_EACH_SERVICE (service, &project)
    status = status ?: service_find_volumes(&project, service) ?: service_write_script(&project, service);
  const struct service *client_role = status == 0 ? choose_client_role(&project) : NULL;
  if (status == 0 && !client_role)
    status = error_set(
        error, ERR_BAD_INPUT,
        "%s: services has no server, only some that seem to run once: select one with --services, or give it `expose`",
        request->file);
  if (client_role && (status = write_description(&project, client_role)) == 0)
    print_summary(&project, client_role);
  project_free(&project);
  free(scripts);
  return status;
}
