/* project.h: the services of a Compose file, on their way to roles and tasks. Private to this folder. */
#ifndef ASSAY_HARNESS_CLI_SYSTEM_COMPOSE_PROJECT_H
#define ASSAY_HARNESS_CLI_SYSTEM_COMPOSE_PROJECT_H

#include "harness/cli/system/compose/compose.h"
#include "harness/common/document.h"
#include "systems/description.h"

/* One container: a service with replicas has several. */
struct service {
  const char *name;
  json_t *keys;
  struct words hostnames; /* The first also names its script. */
  struct words volumes;   /* as the key `volume` takes them */
  int port;               /* the first that it publishes or exposes, or 0 */
  bool is_task;
  struct service *first; /* of its role; a task is its own */
  char group[32];        /* the name of its role or task, if it is the first */
};

struct project {
  const struct compose_request *request;
  json_t *document;
  json_t *omissions; /* For each text, the services to which it applies */
  struct service services[SYSTEM_NODES_MAX + SYSTEM_TASKS_MAX];
  size_t count;
  struct error *error;
};

#define FOR_EACH_SERVICE(each, project)                                                                      \
  for (struct service * (each) = (project)->services; (each) < (project)->services + (project)->count;       \
       (each)++)

/* ---- project.c ---- */

/* Reads the file, checks the selected services, and groups them. Call project_free() even after an error. */
int project_read(struct project *project);
void project_free(struct project *project);

int project_refuse(const struct project *project, const char *service, const char *key, const char *cause);
void project_omit(struct project *project, const char *service, const char *text);

/* Returns the condition under which `service` depends on `other`, or NULL. */
const char *service_awaits(const struct service *service, const char *other);

/* ---- mounts.c ---- */

int service_find_volumes(struct project *project, struct service *service);

/* ---- script.c ---- */

int service_write_script(const struct project *project, const struct service *service);

/* Appends a string of the file as it reaches the container, where $$ is one $. Returns all of `out`. */
const char *append_unescaped(struct bytes *out, const char *text);

#endif
