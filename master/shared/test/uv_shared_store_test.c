/* Tests the shared store on a local directory, mainly that each name can be created only once. */
#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/test/scratch_directory.h"
#include "master/shared/uv_shared_store.h"
#include "master/tables/test/failing_files.h"
#include "master/world/test/watched_syncs.h"

struct store_under_test {
  uv_loop_t loop;
  struct uv_shared_store *stores[2]; /* one store for each of two masters */
  char *directory;
  int status;
  bool answered;
  struct shared_file *file;
  char text[200]; /* data that was read, or the listed names, each preceded by a space */
};

static void on_done(void *owner, int status) {
  struct store_under_test *test = owner;
  test->status = status;
  test->answered = true;
}

static void on_opened(void *owner, int status, struct shared_file *file) {
  ((struct store_under_test *)owner)->file = file;
  on_done(owner, status);
}

static void on_read(void *owner, int status, const void *data, size_t size) {
  struct store_under_test *test = owner;
  snprintf(test->text, sizeof test->text, "%.*s", (int)size, (const char *)data);
  on_done(owner, status);
}

static void on_listed(void *owner, int status, const char *const *names, size_t count) {
  struct store_under_test *test = owner;
  test->text[0] = '\0';
  for (size_t i = 0; i < count; i++)
    snprintf(test->text + strlen(test->text), sizeof test->text - strlen(test->text), " %s", names[i]);
  on_done(owner, status);
}

/* Runs the loop until the pending request completes, and returns its status. */
static int answer(struct store_under_test *test) {
  test->answered = false;
  while (!test->answered)
    uv_run(&test->loop, UV_RUN_ONCE);
  return test->status;
}

static const struct shared_store *of(const struct store_under_test *test, size_t master) {
  return uv_shared_store_interface(test->stores[master]);
}

static void open_stores(struct store_under_test *test) {
  struct error error;
  *test = (struct store_under_test){.directory = scratch_directory_make()};
  uv_loop_init(&test->loop);
  for (size_t i = 0; i < 2; i++)
    cr_assert_eq(uv_shared_store_open(&test->loop, test->directory, &test->stores[i], &error), 0, "%s",
                 error.message);
}

static void close_stores(struct store_under_test *test) {
  for (size_t i = 0; i < 2; i++)
    uv_shared_store_close(test->stores[i]);
  uv_run(&test->loop, UV_RUN_DEFAULT);
  cr_assert_eq(uv_loop_close(&test->loop), 0);
  cr_assert_eq(scratch_directory_remove(test->directory), 0);
}

static int make(struct store_under_test *test, size_t master, const char *directory) {
  of(test, master)->make_directory(of(test, master)->context, directory, on_done, test);
  return answer(test);
}

static int put(struct store_under_test *test, size_t master, const char *name, const char *text) {
  const struct iovec vector = {(void *)(uintptr_t)text, strlen(text)};
  of(test, master)->put(of(test, master)->context, "slots", name, &vector, 1, on_done, test);
  return answer(test);
}

static const char *read_back(struct store_under_test *test, const char *name) {
  of(test, 0)->read(of(test, 0)->context, "slots", name, 0, 100, on_read, test);
  return answer(test) == 0 ? test->text : "(nothing)";
}

struct race {
  struct store_under_test *test;
  size_t *won, *left;
};

static void on_raced(void *owner, int status) {
  struct race *race = owner;
  cr_assert(status == 0 || status == ERR_EXISTS);
  *race->won += status == 0;
  --*race->left;
}

Test(shared_store, each_name_is_created_by_exactly_one_master) {
  static const char text[] = "an entry";
  struct store_under_test test;
  size_t won[2] = {0}, left = 0;
  open_stores(&test);
  cr_assert_eq(make(&test, 0, "slots"), 0);
  struct race races[2] = {{&test, &won[0], &left}, {&test, &won[1], &left}};
  for (size_t number = 0; number < 200; number++) {
    char name[8];
    const struct iovec vector = {(void *)(uintptr_t)text, sizeof text};
    snprintf(name, sizeof name, "%zu", number);
    for (size_t i = 0; i < 2; i++, left++)
      of(&test, i)->put(of(&test, i)->context, "slots", name, &vector, 1, on_raced, &races[i]);
  }
  while (left > 0)
    uv_run(&test.loop, UV_RUN_ONCE);
  cr_assert_eq(won[0] + won[1], 200, "%zu and %zu", won[0], won[1]);
  cr_assert_str_eq(read_back(&test, "199"), text);
  close_stores(&test);
}

Test(shared_store, a_retired_directory_is_neither_found_nor_created_again) {
  struct store_under_test test;
  open_stores(&test);
  cr_assert_eq(put(&test, 0, "0", "early"), ERR_NOT_FOUND, "there is no such directory yet");
  cr_assert_eq(make(&test, 0, "slots"), 0);
  cr_assert_eq(make(&test, 1, "slots"), ERR_EXISTS);
  cr_assert_eq(put(&test, 1, "0", "first"), 0);
  cr_assert_eq(put(&test, 0, "0", "second"), ERR_EXISTS);
  cr_assert_str_eq(read_back(&test, "0"), "first");
  of(&test, 0)->retire_directory(of(&test, 0)->context, "slots", on_done, &test);
  cr_assert_eq(answer(&test), 0);
  cr_assert_eq(put(&test, 1, "0", "a sleeper's"), ERR_NOT_FOUND);
  cr_assert_eq(make(&test, 1, "slots"), ERR_EXISTS);
  cr_assert_str_eq(read_back(&test, "0"), "(nothing)");
  close_stores(&test);
}

Test(shared_store, an_open_log_outlives_its_name) {
  struct store_under_test test;
  open_stores(&test);
  const struct shared_store *store = of(&test, 0);
  cr_assert_eq(make(&test, 0, "slots"), 0);
  store->open(store->context, "slots", "open", SHARED_NEW, on_opened, &test);
  cr_assert_eq(answer(&test), 0);
  store->open(store->context, "slots", "open", SHARED_NEW, on_opened, &test);
  struct shared_file *file = test.file;
  cr_assert_eq(answer(&test), ERR_EXISTS);
  store->rename(store->context, "slots", "open", "complete", on_done, &test);
  cr_assert_eq(answer(&test), 0);
  const struct iovec vectors[] = {{(void *)(uintptr_t) "late ", 5}, {(void *)(uintptr_t) "entry", 5}};
  store->write(file, 0, vectors, 2, on_done, &test);
  cr_assert_eq(answer(&test), 0);
  cr_assert_str_eq(read_back(&test, "complete"), "late entry");
  store->list(store->context, "slots", on_listed, &test);
  cr_assert_eq(answer(&test), 0);
  cr_assert_str_eq(test.text, " complete");
  store->close(file);
  close_stores(&test);
}

Test(shared_store, a_listing_that_breaks_off_is_an_error) {
  struct store_under_test test;
  open_stores(&test);
  cr_assert_eq(make(&test, 0, "slots"), 0);
  cr_assert_eq(put(&test, 0, "0", "first"), 0);
  for (uint64_t at = 1; at <= 4; at++) { /* ".", "..", the file and the end */
    failing_files_begin(&(struct failing_files){test.directory, CALL_LIST, at, at % 2 ? EIO : ESTALE});
    of(&test, 0)->list(of(&test, 0)->context, "slots", on_listed, &test);
    cr_assert_eq(answer(&test), ERR_IO);
  }
  failing_files_begin(&(struct failing_files){0});
  close_stores(&test);
}

static mode_t mode_of(const struct store_under_test *test, const char *name) {
  struct stat info;
  char *path = path_join(test->directory, name);
  cr_assert_eq(stat(path, &info), 0, "%s", path);
  free(path);
  return info.st_mode & 0777;
}

Test(shared_store, is_private_unless_its_directory_is_set_up_for_a_group) {
  umask(077);
  for (int for_group = 0; for_group <= 1; for_group++) {
    struct store_under_test test;
    open_stores(&test);
    uv_shared_store_close(test.stores[0]);
    cr_assert_eq(chmod(test.directory, for_group ? 02770 : 0775), 0);
    cr_assert_eq(uv_shared_store_open(&test.loop, test.directory, &test.stores[0], NULL), 0);
    cr_assert_eq(make(&test, 0, "slots"), 0);
    cr_assert_eq(put(&test, 0, "0", "entry"), 0);
    of(&test, 0)->open(of(&test, 0)->context, "slots", "log", SHARED_NEW, on_opened, &test);
    cr_assert_eq(answer(&test), 0);
    of(&test, 0)->close(test.file);
    const char *const names[] = {".", "slots", "slots/files", "slots/files/0", "slots/files/log"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
      cr_expect_eq(mode_of(&test, names[i]), (i < 3 ? 0770 : 0660) & (for_group ? 0770 : 0700), "%s",
                   names[i]);
    close_stores(&test);
  }
}

/* -- Completed requests are durable ---------------------------------------------------------------------- */

static struct store_under_test watched;

static int durable_if_done(unsigned attempt) {
  const int status = answer(&watched);
  if (attempt == 0)
    assert_durable(watched.directory);
  return status;
}

/* Performs every kind of change, and stops at the first failure. */
static int live_and_retire(unsigned attempt) {
  const struct shared_store *store = of(&watched, 0);
  const struct iovec vector = {(void *)(uintptr_t) "entry", 5};
  char slots[20];
  snprintf(slots, sizeof slots, "slots-%u", attempt);
  store->make_directory(store->context, slots, on_done, &watched);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->put(store->context, slots, "0", &vector, 1, on_done, &watched);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->open(store->context, slots, "open", SHARED_NEW, on_opened, &watched);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->write(watched.file, 0, &vector, 1, on_done, &watched);
  store->close(watched.file);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->rename(store->context, slots, "open", "complete", on_done, &watched);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->remove(store->context, slots, "0", on_done, &watched);
  if (durable_if_done(attempt) != 0)
    return watched.status;
  store->retire_directory(store->context, slots, on_done, &watched);
  return durable_if_done(attempt);
}

Test(shared_store, completed_requests_are_durable) {
  open_stores(&watched);
  assert_each_sync_counts(watched.directory, live_and_retire);
  close_stores(&watched);
}

static int open_in_new_directories(unsigned attempt) {
  char path[100];
  struct uv_shared_store *store;
  snprintf(path, sizeof path, "%s/%u/store", watched.directory, attempt);
  const int status = uv_shared_store_open(&watched.loop, path, &store, NULL);
  if (status == 0)
    uv_shared_store_close(store);
  return status;
}

Test(shared_store, its_own_name_is_durable) {
  open_stores(&watched);
  assert_each_sync_counts(watched.directory, open_in_new_directories);
  close_stores(&watched);
}
