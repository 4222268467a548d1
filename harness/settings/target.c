#include "harness/settings/target.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- A bucket ---- */

static size_t count_buckets(const struct settings *settings) {
  return settings->s3 != NULL;
}

static int check_bucket(const struct settings *settings, struct error *error) {
  if (strpbrk(settings->s3, "@?#"))
    return error_set(
        error, ERR_BAD_INPUT,
        "--s3: the URL is stored with the run, so it must not contain credentials or a query; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  return 0;
}

/* Clients work in the folder of their description, so they need absolute paths. */
static void prepare_bucket(const struct settings *settings, struct words *command) {
  const char *bundle = getenv("AWS_CA_BUNDLE");
  char *path = bundle ? realpath(bundle, NULL) : NULL;
  if (path)
    setenv("AWS_CA_BUNDLE", path, true);
  free(path);
  setenv("ASSAY_S3_URL", settings->s3, true);
  words_add_all(command, (const char *const[]){"--", settings->s3, NULL});
  words_add(command, "%" PRId64, settings->cluster_id);
}

/* ---- Mounts ---- */

static size_t count_mounts(const struct settings *settings) {
  return settings->directories.count;
}

static int check_mounts(const struct settings *settings, struct error *error) {
  if (settings->directories.count > TARGET_CLIENTS)
    return error_set(error, ERR_BAD_INPUT,
                     "--dir: at most %d mounts can share a working set; omit the others", TARGET_CLIENTS);
  for (size_t i = 0; i < settings->directories.count; i++)
    if (settings->directories.items[i][0] == '\0')
      return error_set(error, ERR_BAD_INPUT, "--dir is empty: name a directory of the mounted file system");
  return 0;
}

/* realpath() would touch the mount. The last slash keeps a shell from dropping a final newline. */
static void prepare_mounts(const struct settings *settings, struct words *command) {
  char *here = getcwd(NULL, 0);
  words_add(command, "--cache=%" PRId64 "ns", settings_settle_ns(settings));
  words_add(command, "--timeout=%" PRId64 "ns", settings->live_within_ns);
  words_add(command, "--");

  words_add(command, "%" PRId64, settings->cluster_id);
  for (size_t i = 0; i < settings->directories.count; i++) {
    const char *directory = settings->directories.items[i];
    struct words variable = {0};
    words_add(&variable, "ASSAY_DIR_n%zu", i + 1);
    if (directory[0] == '/' || !here)
      words_add(&variable, "%s/", directory);
    else
      words_add(&variable, "%s/%s/", here, directory);
    setenv(variable.items[0], variable.items[1], true);
    words_free(&variable);
    words_add(command, "%s", directory);
  }
  free(here);
}

/* ---- The table ---- */

static const struct target targets[] = {
    /* Requests may cost money, and large bodies may cross a slow link. */
    {"--s3", "s3", "assay-s3", 50, 10 * NS_PER_S, count_buckets, check_bucket, prepare_bucket},
    {"--dir", "posix", "assay-posix", 0, 0, count_mounts, check_mounts, prepare_mounts},
};

const struct target *target_of(const struct settings *settings) {
  for (size_t i = 0; i < ARRAY_SIZE(targets); i++)
    if (targets[i].count_nodes(settings) > 0)
      return &targets[i];
  return NULL;
}

int target_select(const struct target *target, struct settings *settings, struct error *error) {
  assert(target == target_of(settings));
  const int64_t nodes = (int64_t)target->count_nodes(settings);
  for (const struct target *other = target + 1; other < targets + ARRAY_SIZE(targets); other++)
    if (other->count_nodes(settings) > 0)
      return error_set(error, ERR_BAD_INPUT, "%s and %s select different systems: omit one", target->flag,
                       other->flag);
  if (target->check(settings, error) != 0)
    return ERR_BAD_INPUT;
  if (settings->cluster.system_name || (settings->cluster.nodes != 0 && settings->cluster.nodes != nodes) ||
      !settings_is_on_this_machine(settings))
    return error_set(
        error, ERR_BAD_INPUT,
        "%s tests a running system from this machine: omit --system, --nodes, --provider and --host",
        target->flag);
  if (!settings->inject && (settings->schedule || settings->paces.count > 0 ||
                            (settings->nemesis && strcmp(settings->nemesis, "none") != 0)))
    return error_set(
        error, ERR_BAD_INPUT,
        "%s can be combined with faults only through your own commands: give --inject and --heal",
        target->flag);
  if (settings->rate < 0)
    settings->rate = target->rate;
  if (settings->request_timeout_ns == 0)
    settings->request_timeout_ns = target->request_timeout_ns;
  settings->cluster.nodes = nodes;
  settings->cluster.system_flag = target->flag;
  struct system_description *system = NULL;
  const int status = system_find_endpoint(target->description, &system, error);
  settings->cluster.system = system;
  return status;
}
