/* script.c: writes the script that gives one service its environment and its command. Every value is quoted.
 */
#include <stdlib.h>

#include "harness/cli/system/compose/project.h"

const char *append_unescaped(struct bytes *out, const char *text) {
  for (const char *at = text; *at; at += 1 + (at[0] == '$' && at[1] == '$'))
    bytes_append_u8(out, (uint8_t)*at);
  bytes_append_format(out, "%s", "");
  return (const char *)out->data;
}

static void append_value(struct bytes *script, const char *before, const char *text) {
  struct bytes value = {0};
  bytes_append_format(script, "%s", before);
  bytes_append_quoted(script, append_unescaped(&value, text));
  bytes_free(&value);
}

/* A shell cannot export a name such as discovery.type, so those go to `others`, as arguments for env. */
static int append_environment(const struct project *project, const struct service *service,
                              struct bytes *script, struct bytes *others) {
  const char *name;
  json_t *value;
  json_object_foreach(json_object_get(service->keys, "environment"), name, value) {
    if (!description_matches(name, "^[^=-][^=]*$") || (!json_is_string(value) && !json_is_null(value)))
      return project_refuse(project, service->name, "environment",
                            "has a name that no variable can have, or a value that is not a string");
    if (json_is_null(value))
      continue;
    if (description_matches(name, "^[A-Za-z_][A-Za-z0-9_]*$") &&
        !description_matches(name, "^(E?UID|PPID|OPTIND)$")) {
      bytes_append_format(script, "export %s", name);
      append_value(script, "=", json_string_value(value));
      bytes_append_format(script, "\n");
    } else {
      struct bytes entry = {0};
      bytes_append_format(&entry, "%s=%s", name, json_string_value(value));
      append_value(others, " \\\n  ", (const char *)entry.data);
      bytes_free(&entry);
    }
  }
  return 0;
}

/* An entry point of [""] is none. */
static void append_words(struct bytes *script, const json_t *words, bool is_entry_point) {
  for (size_t i = 0; i < json_array_size(words); i++)
    if (!is_entry_point || i > 0 || json_string_length(json_array_get(words, 0)) > 0)
      append_value(script, i == 0 ? " " : " \\\n  ", json_string_value(json_array_get(words, i)));
}

int service_write_script(const struct project *project, const struct service *service) {
  const json_t *entry_point = json_object_get(service->keys, "entrypoint"),
               *command = json_object_get(service->keys, "command");
  const char *directory = document_string(service->keys, "working_dir", NULL);
  struct bytes script = {0}, others = {0}, path = {0};
  bytes_append_format(
      &script,
      "# Starts the service %s in its image. The words entrypoint and cmd stand for those of the image.\n",
      service->name);
  int status = append_environment(project, service, &script, &others);
  if (directory) {
    append_value(&script, "set -- ", directory);
    bytes_append_format(&script, "\n[ -d \"$1\" ] || mkdir -p -- \"$1\"\ncd -- \"$1\" || exit\n");
  }
  if (others.size > 0)
    bytes_append_format(&script, "set --%.*s\nalias with_variables='env \"$@\" '\n", (int)others.size,
                        (const char *)others.data);
  bytes_append_format(&script, "exec%s%s", others.size > 0 ? " with_variables" : "",
                      json_is_array(entry_point) ? "" : " entrypoint");
  append_words(&script, entry_point, true);
  append_words(&script, command, false);
  bytes_append_format(&script, "%s\n", json_is_array(entry_point) || json_is_array(command) ? "" : " cmd");
  bytes_append_format(&path, "%s/services/%s.sh", project->request->folder, service->hostnames.items[0]);
  status = status ?: file_replace((const char *)path.data, script.data, script.size, project->error);
  bytes_free(&script);
  bytes_free(&others);
  bytes_free(&path);
  return status;
}
