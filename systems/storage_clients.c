#include "systems/storage_clients.h"

#include <stdlib.h>

#include "base/operations/mounts.h"
#include "base/process/node_links.h"

/* A store that Assay starts has fixed credentials, so that the user's own are never sent to it. */
#define LOCAL_S3                                                                                             \
  "unset AWS_SESSION_TOKEN S3_HEADERS; export AWS_ACCESS_KEY_ID=assay AWS_SECRET_ACCESS_KEY=assay-test AWS_REGION=us-east-1; "

/* The mount of endpoints/posix, in which the guard of --dir has already created the root. */
#define MOUNT_OF_FLAG "\"$(printenv ASSAY_DIR_$NAME)\""

static char *s3_command(const char *action, const char *url) {
  struct bytes command = {0};
  bytes_append_format(&command, "%sexec \"$ASSAY-s3\" %s %s $RUN", *url ? "" : LOCAL_S3, action,
                      *url ? url : "http://$HOST:$PORT/assay");
  return (char *)command.data;
}

int use_builtin_s3(const struct description_source *source, int line, struct system_description *system,
                   const char *url) {
  for (size_t i = 0; i < system->models.count; i++)
    if (!description_matches(system->models.items[i], "^(s3|register|cas-register|key-value)$"))
      return SOURCE_REFUSE(
          source, line,
          "the built-in client s3 supports the models s3, register, cas-register and key-value, not %s",
          shortened(system->models.items[i], 60));
  if (!*url && system->external)
    return SOURCE_REFUSE(source, line,
                         "an external store needs a URL, as in: builtin s3 http://$HOST:$PORT/BUCKET");
  if (!*url && !system->setup)
    system->setup =
        xstrdup(LOCAL_S3 "for node in $NODES; do \"$ASSAY-s3\" setup http://$node/assay $RUN || exit; done");
  char *client = s3_command("client", url);
  system->probe = s3_command("probe", url);
  system->has_uploads = strcmp(getenv("S3_BODIES") ?: "", "small") != 0;
  free(system->client); /* `url` points into it. */
  system->client = client;
  return 0;
}

int use_builtin_posix(const struct description_source *source, int line, struct system_description *system,
                      const char *directory) {
  if (model_named(text_of(system->model)) != MODEL_POSIX || !*directory)
    return SOURCE_REFUSE(
        source, line,
        "the built-in client posix needs 'model posix' and the mount of its node, as in: builtin posix /mnt/$NAME");
  system->has_node_mounts =
      text_begins(text_of(directory + strspn(directory, "\"'")), text_of(NODE_PATH_PREFIX));
  if (system->has_node_mounts && system->external)
    return SOURCE_REFUSE(source, line,
                         "Assay starts no node of an external system: omit '" NODE_PATH_PREFIX "'");
  struct bytes setup = {0}, client = {0}, probe = {0};
  if (system->setup)
    bytes_append_format(&setup, "(%s\n) && ", system->setup);
  bytes_append_format(&probe, "exec \"$ASSAY-posix\" probe -- $RUN %s", directory);
  if (system->setup || strcmp(directory, MOUNT_OF_FLAG) != 0)
    bytes_append_format(&setup, "\"$ASSAY-posix\" setup -- $RUN %s", directory);
  bytes_append_format(&client, "exec \"$ASSAY-posix\" client -- $RUN %s", directory);
  free(system->setup);
  free(system->client);
  system->setup = (char *)setup.data;
  system->client = (char *)client.data;
  system->probe = (char *)probe.data;
  system->clients = 1;
  return 0;
}

void system_use_workload(const struct system_description *system, const char *workload) {
  const enum mount_workload found = mount_workload_named(workload);
  const struct model_entry *model = model_traits(text_of(workload));
  if (system->has_mounts && found != MOUNT_WORKLOADS)
    model = &model_table[mount_workloads[found].model];
  else if ((system->models.count < 2 || !system_lists_model(system, workload)) &&
           (!system_has_transactions(system) || !family_of(model)->has_steps))
    return;
  struct system_description *loaded =
      (struct system_description *)system; /* Only system_own() is constant. */
  free(loaded->model);
  loaded->model = xstrdup(model->name);
}
