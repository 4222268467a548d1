#include "harness/campaign/search/identity.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/secrets/secrets.h"
#include "base/version.h"
#include "harness/cluster/version.h"
#include "harness/common/document.h"
#include "harness/store/system_copy.h"

#define FILE_BYTES_MAX ((size_t)1 << 30)

static json_t *digest_json(uint64_t digest) {
  return json_sprintf("%016" PRIx64, digest);
}

static json_t *digest_of_members(const json_t *test, const char *const *members) {
  uint64_t digest = 0;
  for (; *members; members++) {
    char *text = json_dumps(json_object_get(test, *members) ?: json_null(), JSON_ENCODE_ANY | JSON_SORT_KEYS);
    mask_text(text, strlen(text), MASK_COMMAND);
    digest = checksum_fold(digest, text, strlen(text));
    free(text);
  }
  return digest_json(digest);
}

/* Ignores anything but a regular file. */
static uint64_t fold_file(uint64_t digest, const char *path) {
  struct bytes content = {0};
  if (file_read_regular(path, FILE_BYTES_MAX, &content, NULL) == 0)
    digest = checksum_fold(digest, content.data, content.size);
  bytes_free(&content);
  return digest;
}

/* A variable or a volume may name a build or a configuration outside the folder. */
static uint64_t digest_of_files(const struct cluster_settings *cluster, const char *known_directory) {
  const struct system_description *system = cluster->system;
  uint64_t digest = system->directory ? system_digest(system->directory, known_directory) : 0;
  for (size_t i = 0; i < system->variables.count; i++)
    digest = fold_file(digest, getenv(system->variables.items[i]) ?: "");
  const struct system_role *group;
  for (size_t i = 0; (group = system_group(system, i)); i++)
    for (size_t j = 0; j < group->container.volume_count; j++)
      if (group->container.volumes[j].kind == VOLUME_FILES)
        digest = fold_file(digest, group->container.volumes[j].source);
  return fold_file(digest, cluster->master_path);
}

json_t *identity_of(const struct settings *settings, const char *known_directory) {
  /* These change the system, or what a pass promises. */
  static const char *const members[] = {
      "nodes",          "workers",     "old",       "journal",        "fence",
      "session_policy", "bug",         "tls",       "reads",          "master_flags",
      "workload",       "leave_out",   "crashes",   "calm",           "strict",
      "allow",          "consistency", "settle_ns", "live_within_ns", NULL};
  const struct system_description *system = settings->cluster.system;
  char *version = system_version(&settings->cluster, "assay run");
  if (!version && system->ours && settings_is_on_this_machine(settings))
    version = xstrdup(version_commit());
  json_t *test = settings_to_json(settings);
  json_t *identity = json_pack("{s:o, s:o?, s:o, s:o, s:o}", "system", document_text(system->name), "version",
                               version ? document_text(version) : NULL, "files",
                               digest_json(digest_of_files(&settings->cluster, known_directory)), "variables",
                               digest_of_members(test, (const char *const[]){"variables", NULL}), "settings",
                               digest_of_members(test, members));
  json_decref(test);
  free(version);
  return identity;
}

const char *identity_difference(const json_t *one, const json_t *other, bool trusts_version) {
  static const char *const members[][2] = {{"system", "another system"},
                                           {"version", "another version"},
                                           {"variables", "other values of the system's variables"},
                                           {"settings", "other settings"},
                                           {"files", "other files"}};
  const size_t count = ARRAY_SIZE(members) - (trusts_version && document_string(one, "version", NULL));
  for (size_t i = 0; i < count; i++)
    if (!json_equal(json_object_get(one, members[i][0]), json_object_get(other, members[i][0])))
      return members[i][1];
  return NULL;
}
