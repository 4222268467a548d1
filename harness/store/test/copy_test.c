#include <criterion/criterion.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/store/system_copy.h"
#include "harness/test/scratch.h"

TestSuite(copy, SCRATCH);

#define RUN "store/test/time"

static void copy(bool large) {
  scratch_write(RUN "/test.json", "{}");
  char *folder = realpath(scratch, NULL), *run = path_join(folder, RUN);
  system_copy(folder, run, large);
  free(run);
  free(folder);
}

static bool is_copied(const char *name) {
  char *path = path_join(RUN "/system", name);
  const bool copied = scratch_has(path);
  free(path);
  return copied;
}

Test(copy, only_what_is_mentioned_is_copied) {
  static const char *const used[] = {"a_helper.py", "pkg/__init__.py", "pkg/wire.py", "my node.sh",
                                     "conf/deep/x", "A.java",          "db.toml",     "modes/fast.conf"},
                           *const unused[] = {"notes.txt",   "pkg/other.py", "client.log", "client.py~",
                                              "#client.py#", "docs/wire.py", "store/test"};
  cr_assert_eq(chdir(scratch), 0);
  scratch_write(
      "system",
      "# A test store with conf/* and *.java. See db.toml.\nstart sh 'my node.sh'\nclient python3 ${C:-client.py} test.json time");
  scratch_write("client.py", "import a_helper, pkg.wire # modes/$MODE.conf");
  for (size_t i = 0; i < ARRAY_SIZE(used); i++)
    scratch_write(used[i], "");
  for (size_t i = 0; i + 1 < ARRAY_SIZE(unused); i++)
    scratch_write(unused[i], "");
  cr_assert(mkdir("store", 0755) == 0 && symlink("test/time", "store/latest") == 0 &&
            chmod("client.py", 0755) == 0);
  copy(false);
  for (size_t i = 0; i < ARRAY_SIZE(used); i++)
    cr_expect(is_copied(used[i]), "%s", used[i]);
  for (size_t i = 0; i < ARRAY_SIZE(unused); i++)
    cr_expect_not(is_copied(unused[i]), "%s", unused[i]);
  cr_expect_eq(access(RUN "/system/client.py", X_OK), 0);
  cr_expect_not(scratch_has(RUN "/" SYSTEM_OMITTED_FILE));
}

Test(copy, secrets_are_listed_instead) {
  static const char *const names[] = {".env",     "tls.key", "Secrets.yaml", "accessToken.txt",
                                      "prod.env", "mine",    "id.pem",       "alias",
                                      "out",      "pipe"};
  umask(022);
  cr_assert_eq(chdir(scratch), 0);
  scratch_write("system",
                ".env tls.key Secrets.yaml accessToken.txt prod.env mine id.pem alias out pipe tokenizer");
  for (size_t i = 0; i < 6; i++)
    scratch_write(names[i], "x");
  scratch_write("tokenizer.py", "");
  scratch_write("id.pem", "-----BEGIN PRIVATE KEY-----");
  cr_assert(chmod("mine", 0600) == 0 && symlink(".env", "alias") == 0 && symlink("/bin/sh", "out") == 0 &&
            mkfifo("pipe", 0644) == 0);
  copy(false);
  json_t *omitted = document_read(RUN "/" SYSTEM_OMITTED_FILE, NULL);
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    cr_expect(!is_copied(names[i]) && json_object_get(omitted, names[i]), "%s", names[i]);
  cr_expect(is_copied("tokenizer.py"));
  json_decref(omitted);
}

Test(copy, large_files_are_added_later_and_replace_nothing) {
  cr_assert_eq(chdir(scratch), 0);
  scratch_write("system", "client huge");
  scratch_write("client", "");
  scratch_write("huge", "");
  cr_assert(truncate("client", 2 << 20) == 0 && truncate("huge", 65 << 20) == 0);
  copy(false);
  cr_expect_not(is_copied("client"));
  scratch_write("system", "client huge edited");
  copy(true);
  cr_expect(is_copied("client") && !is_copied("huge"));
  char *text = scratch_read(RUN "/system/system");
  cr_expect_str_eq(text, "client huge");
  free(text);
}
