#include "harness/store/recover.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/store/parts.h"
#include "harness/store/recorded_schedule.h"
#include "harness/store/store.h"
#include "harness/store/timeline/timeline.h"

static int recover_schedule(const char *run, struct error *error) {
  char *path = path_join(run, "schedule.json"), *events = path_join(run, "events.jsonl");
  struct timeline timeline = {0};
  int status = 0;
  if (!file_exists(path) && file_exists(events)) {
    status = timeline_read(events, &timeline, error);
    json_t *test = document_read_in(run, "test.json", NULL),
           *schedule = recorded_schedule(&timeline, document_integer(test, "nodes", 3),
                                         document_integer(test, "seed", 0));
    if (status == 0)
      status = document_write(path, schedule, error);
    json_decref(schedule);
    json_decref(test);
    timeline_free(&timeline);
  }
  free(path);
  free(events);
  return status;
}

int recover_run(const char *run, struct error *error) {
  const int lock = store_run_lock(run);
  if (lock < 0 && errno == EWOULDBLOCK)
    return error_set(error, ERR_IO, "%s is still running: its history will be available when it ends", run);
  int status = store_run_check_files(run, error);
  if (status == 0)
    status = recover_schedule(run, error);
  char *history = store_run_history(run);
  if (status == 0 && !history)
    status = parts_merge(run, error);
  free(history);
  if (lock >= 0)
    close(lock);
  return status;
}
