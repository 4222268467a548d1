/* Checks histories of every format and model against their known verdicts. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/test/skip.h"
#include "checker/checker.h"

static char *join(const char *folder, const char *name) {
  char *path = path_join(folder, name);
  cr_assert(file_exists(path), "%s", path);
  return path;
}

static void expect_verdict(const char *path, const char *verdict) {
  struct history *history;
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(history_read(path, &history, NULL, &error), 0, "%s", error.message);
  cr_assert_eq(check_history(history, &(struct check_options){.minimise = true}, &result, &error), 0,
               "%s: %s", path, error.message);
  cr_assert_str_eq(verdict_name(result.verdict), verdict, "%s", path);
  check_result_free(&result);
  history_free(history);
}

/* Checks each file in verdicts.tsv, whose lines start with a file name and its verdict. Returns the number of
 * files. */
static size_t check_folder(const char *folder) {
  struct bytes list = {0};
  struct error error;
  char *verdicts = join(folder, "verdicts.tsv"), *rest = NULL;
  cr_assert_eq(file_read(verdicts, &list, &error), 0, "%s", error.message);
  bytes_append_u8(&list, 0);
  size_t count = 0;
  for (char *line = strtok_r((char *)list.data, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
    char *fields = NULL, *name = strtok_r(line, "\t", &fields), *verdict = strtok_r(NULL, "\t", &fields);
    if (strcmp(name, "file") == 0)
      continue;
    char *path = join(folder, name);
    expect_verdict(path, verdict);
    free(path);
    count++;
  }
  free(verdicts);
  bytes_free(&list);
  return count;
}

static char *source_folder(const char *name) {
  const char *source = getenv("ASSAY_SOURCE");
  cr_assert_not_null(source, "run by ctest, or set ASSAY_SOURCE to the root of the sources");
  return path_join(source, name);
}

Test(examples, have_their_verdicts) {
  char *folder = source_folder("histories/examples");
  cr_assert_geq(check_folder(folder), 10);
  free(folder);
}

/* The project does not ship these histories, which are the test data of Porcupine. */
Test(recorded, histories_have_their_verdicts) {
  static const char *const names[] = {"jepsen-etcd", "kv"};
  const char *given = getenv("ASSAY_RECORDED_HISTORIES");
  char *data = given ? xstrdup(given) : source_folder("build/recorded-histories");
  if (!given && !file_exists(data))
    SKIP_TEST("Porcupine's histories are missing", "ci/install-nightly histories");
  for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
    char *folder = join(data, names[i]);
    cr_expect_gt(check_folder(folder), 0, "%s lists no history", folder);
    free(folder);
  }
  free(data);
}
