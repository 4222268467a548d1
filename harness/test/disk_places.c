/* disk_places.c: tests a master on a disk that fails at a single point. In each trial, one call of one kind
 * on one kind of file fails, or hits a full disk or quota.
 *
 * A first run on a healthy disk records which failure points ("places") exist. At each of them, the master
 * may wait for space or exit with EXIT_HARNESS. Restarted on a healthy disk, it must have everything that it
 * acknowledged, and must give the same results to repeated requests. This is checked again after a power
 * loss, because data from a failed sync may exist only in the page cache.
 *
 *   ASSAY_PLACES=all     tries every place; the default is a sample
 *   ASSAY_PLACES=TEXT    tries the places whose name, as printed for a failure, contains TEXT
 *
 * Exits with 0 on success, 1 if data was lost, and 77 if the fault-injecting file system is unavailable. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/test/skip.h"
#include "master/client/client.h"
#include "nemesis/disk/disk.h"
#include "nemesis/nemesis.h"

/* Exits the current process, a trial or the test itself, on an error that is not the master's fault. */
#define CHECK(condition, ...)                                                                                \
  do {                                                                                                       \
    if (!(condition)) {                                                                                      \
      fprintf(stderr, "%s:%d: %s: ", __FILE__, __LINE__, #condition);                                        \
      fprintf(stderr, __VA_ARGS__);                                                                          \
      fputc('\n', stderr);                                                                                   \
      _exit(1);                                                                                              \
    }                                                                                                        \
  } while (0)

#define TRIALS_MAX 20000
#define SAMPLE 40
#define LANES 4 /* parallel trials; each spends most of its time waiting */
#define OPERATIONS 48
#define IN_FLIGHT 3
#define FULL_NS (150 * NS_PER_MS)
#define TIMEOUT_NS (20 * NS_PER_S)
#define POLL_MS 5
#define LOG_SHOWN 1500 /* bytes shown from the end of the master's log */

/* -- The trials ------------------------------------------------------------------------------------------ */

static const struct fault {
  const char *name;
  int number;
  int64_t for_ns;
} faults[] = {
    {"fails", EIO, 0}, {"hits a full disk", ENOSPC, FULL_NS}, {"hits a full quota", EDQUOT, FULL_NS}};

enum place_outcome { WAITS, NOT_MET, HELD, LOST };

struct places_trial {
  struct disk_place place;
  uint64_t at;
  const struct fault *fault;
  enum place_outcome outcome;
  char directory[64]; /* working directory of the trial */
};

/* Memory that all processes of the test share. */
static struct work {
  struct disk_places places; /* recorded in the run on a healthy disk */
  _Atomic size_t next;
  size_t count;
  uint32_t order[TRIALS_MAX];
  struct places_trial trials[TRIALS_MAX];
} * work;

static void name_trial(const struct places_trial *trial, char *text, size_t size) {
  if (!trial)
    snprintf(text, size, "on a healthy disk");
  else
    snprintf(text, size, "%s %s, call %" PRIu64 ", %s", disk_call_name(trial->place.call), trial->place.files,
             trial->at, trial->fault->name);
}

/* ---- A master and its client ---- */

struct places_bench {
  char directory[64];
  struct disk *disk;
  struct places_trial *trial; /* NULL in the first run, which records the places */
  bool sound;                 /* the disk is currently healthy */
  pid_t master;               /* pid of the master; 0 if it is not running */
  uv_loop_t loop;
  struct master_client *client;
  uv_timer_t look;
  size_t waiting, submitted, until;
  bool given_up;         /* the master has exited */
  uint32_t first_number; /* first reserved client number (one per operation); 0 if none yet */
  bool acknowledged[OPERATIONS];
  bool again; /* the operations are being repeated */
};

/* Prints a failure with the end of the master's log, and ends the trial. */
__attribute__((noreturn, format(printf, 2, 3))) static void wrong(const struct places_bench *bench,
                                                                  const char *format, ...) {
  char text[600], name[200], path[96];
  struct bytes log = {0};
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  name_trial(bench->trial, name, sizeof name);
  snprintf(path, sizeof path, "%s/log", bench->directory);
  file_read(path, &log, NULL);
  const size_t shown = log.size > LOG_SHOWN ? LOG_SHOWN : log.size;
  fprintf(stderr, "FAIL: %s: %s\n%.*s\n", name, text, (int)shown, (const char *)log.data + log.size - shown);
  _exit(1);
}

static void start_master(struct places_bench *bench) {
  char data[96], path[96];
  char *program = path_join(getenv("ASSAY_BIN") ? getenv("ASSAY_BIN") : "bin", "assay-master");
  snprintf(data, sizeof data, "%s/data", bench->directory);
  snprintf(path, sizeof path, "%s/log", bench->directory);
  bench->master = fork();
  CHECK(bench->master >= 0, "%s", strerror(errno));
  if (bench->master == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(open(path, O_CREAT | O_WRONLY | O_APPEND, 0644), STDERR_FILENO);
    execl(program, program, "--id", "1", "--cluster-id", "7", "--data", data, "--member",
          "1=127.0.0.1:7300:7400", "--snapshot-threshold", "8", "--snapshot-trailing", "2", (char *)NULL);
    _exit(127);
  }
  free(program);
}

static bool has_ended(const struct places_bench *bench) {
  siginfo_t info = {0};
  return waitid(P_PID, (id_t)bench->master, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

static bool is_hit(struct places_bench *bench) {
  struct disk_counters counters;
  struct error error;
  CHECK(disk_read_counters(bench->disk, &counters, &error) == 0, "%s", error.message);
  return counters.once > 0;
}

static void on_look(uv_timer_t *timer) {
  struct places_bench *bench = timer->data;
  if (!has_ended(bench))
    return;
  bench->given_up = true;
  uv_stop(&bench->loop);
}

static void open_client(struct places_bench *bench) {
  static const char *const address = "127.0.0.1:7400";
  const struct master_client_options options = {.addresses = &address,
                                                .address_count = 1,
                                                .request_timeout_ns = TIMEOUT_NS,
                                                .connect_timeout_ns = 100 * NS_PER_MS,
                                                .retry = true};
  struct error error;
  bench->given_up = false;
  uv_loop_init(&bench->loop);
  CHECK(master_client_open(&bench->loop, &options, &bench->client, &error) == 0, "%s", error.message);
  uv_timer_init(&bench->loop, &bench->look);
  bench->look.data = bench;
  uv_timer_start(&bench->look, on_look, POLL_MS, POLL_MS);
  uv_unref((uv_handle_t *)&bench->look);
}

static void close_client(struct places_bench *bench) {
  bench->given_up = true;
  master_client_close(bench->client, NULL, NULL);
  uv_close((uv_handle_t *)&bench->look, NULL);
  while (uv_run(&bench->loop, UV_RUN_DEFAULT) != 0)
    ;
  uv_loop_close(&bench->loop);
}

/* Waits until all requests have completed or the master is gone. */
static void await_answers(struct places_bench *bench) {
  while (bench->waiting > 0 && !bench->given_up)
    uv_run(&bench->loop, UV_RUN_ONCE);
}

/* -- Requests -------------------------------------------------------------------------------------------- */

static void on_number(void *context, const struct reply *reply) {
  struct places_bench *bench = context;
  bench->waiting--;
  if (reply->outcome == OUTCOME_OK)
    bench->first_number = reply->first_client;
  else if (!bench->given_up)
    wrong(bench, "no client numbers in %d s: %s", (int)(TIMEOUT_NS / NS_PER_S),
          answer_name(reply->answer.code));
}

struct places_request {
  struct places_bench *bench;
  size_t number;
};

static void submit_next(struct places_bench *bench);

static void on_made(void *context, const struct reply *reply) {
  struct places_request *asked = context;
  struct places_bench *bench = asked->bench;
  const size_t number = asked->number;
  free(asked);
  bench->waiting--;
  if (reply->outcome == OUTCOME_OK)
    bench->acknowledged[number] = true;
  else if (!bench->given_up)
    wrong(bench, "mkdir /%zu%s: %s%s", number, bench->again ? ", repeated" : "",
          answer_name(reply->answer.code),
          bench->acknowledged[number] ? ", although it was acknowledged" : "");
  if (!bench->given_up)
    submit_next(bench);
}

static void submit_next(struct places_bench *bench) {
  char path[32];
  if (bench->submitted == bench->until)
    return;
  struct places_request *asked = xmalloc(sizeof *asked);
  *asked = (struct places_request){bench, bench->submitted++};
  snprintf(path, sizeof path, "/%zu", asked->number);
  const struct request request = {.args.kind = OPERATION_MKDIR,
                                  .op_id = (uint64_t)(bench->first_number + asked->number) << 32 | 1,
                                  .args.path = text_of(path)};
  bench->waiting++;
  master_client_submit(bench->client, &request, on_made, asked);
}

/* Creates the directories /FROM up to, but not including, /UNTIL. */
static void make(struct places_bench *bench, size_t from, size_t until) {
  if (bench->first_number == 0) {
    bench->waiting++;
    master_client_reserve(bench->client, OPERATIONS + 1, on_number, bench);
    await_answers(bench);
  }
  bench->submitted = from;
  bench->until = until;
  for (size_t i = 0; i < IN_FLIGHT && bench->first_number > 0 && !bench->given_up; i++)
    submit_next(bench);
  await_answers(bench);
}

static void on_set(void *context, const struct reply *reply) {
  struct places_bench *bench = context;
  bench->waiting--;
  if (reply->outcome != OUTCOME_OK && !bench->given_up)
    wrong(bench, "cannot set a value: %s", answer_name(reply->answer.code));
}

/* Writes more than one log segment holds, to force a new segment. Sets are sent one at a time, because
 * concurrent ones would be merged into one write. */
static void fill_log(struct places_bench *bench) {
  static char value[200000];
  memset(value, 'x', sizeof value - 1);
  for (uint32_t sequence = 1; sequence <= 2 * OPERATIONS && !bench->given_up; sequence++) {
    char path[32];
    snprintf(path, sizeof path, "/%d", (int)sequence % OPERATIONS);
    const struct request request = {.args.kind = OPERATION_SET,
                                    .op_id = (uint64_t)(bench->first_number + OPERATIONS) << 32 | sequence,
                                    .args.path = text_of(path),
                                    .args.value = text_of(value)};
    bench->waiting++;
    master_client_submit(bench->client, &request, on_set, bench);
    if (sequence % OPERATIONS == 0)
      await_answers(bench);
  }
}

static void on_backup(void *context, const struct admin_answer *answer) {
  struct places_bench *bench = context;
  (void)answer; /* the backup is allowed to fail */
  bench->waiting--;
}

static void back_up(struct places_bench *bench) {
  static const enum admin_kind kinds[] = {ADMIN_CHECKPOINT, ADMIN_BACKUP_BEGIN, ADMIN_BACKUP_END};
  for (size_t i = 0; i < ARRAY_SIZE(kinds) && !bench->given_up; i++) {
    bench->waiting++;
    master_client_admin(bench->client, 0, &(struct admin_request){.kind = kinds[i]}, TIMEOUT_NS, on_backup,
                        bench);
    await_answers(bench);
  }
}

static void on_list(void *context, const struct reply *reply) {
  struct places_bench *bench = context;
  bool there[OPERATIONS] = {false};
  bench->waiting--;
  if (reply->outcome != OUTCOME_OK && bench->given_up)
    return;
  if (reply->outcome != OUTCOME_OK)
    wrong(bench, "cannot list the root: %s", answer_name(reply->answer.code));
  for (size_t i = 0; i < reply->answer.entry_count; i++) {
    const size_t number = strtoul(reply->answer.entries[i].name.data, NULL, 10);
    there[number] = number < OPERATIONS &&
                    reply->answer.entries[i].creator == ((uint64_t)(bench->first_number + number) << 32 | 1);
  }
  for (size_t i = 0; i < OPERATIONS; i++)
    if (bench->acknowledged[i] && !there[i])
      wrong(bench, "/%zu was acknowledged but is missing", i);
}

static void check_all(struct places_bench *bench) {
  const struct request request = {.args.kind = OPERATION_LIST, .args.path = text_of("/")};
  bench->waiting++;
  master_client_submit(bench->client, &request, on_list, bench);
  await_answers(bench);
}

/* -- Starting and stopping the master -------------------------------------------------------------------- */

static void end_master(struct places_bench *bench, int signal_number) {
  int status = 0;
  const int64_t give_up_ns = time_monotonic_ns() + TIMEOUT_NS;
  kill(bench->master, signal_number);
  while (!has_ended(bench) && time_monotonic_ns() < give_up_ns)
    usleep(1000);
  if (!has_ended(bench))
    wrong(bench, "the master does not exit");
  waitpid(bench->master, &status, 0);
  bench->master = 0;
  const bool killed = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL && signal_number == SIGKILL;
  const bool reasoned = WIFEXITED(status) &&
                        (WEXITSTATUS(status) == 0 || (WEXITSTATUS(status) == EXIT_HARNESS && !bench->sound));
  if (!killed && !reasoned)
    wrong(bench, "the master exited with %s %d", WIFSIGNALED(status) ? "signal" : "status",
          WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
}

static void lose_power(struct places_bench *bench) {
  const struct disk_loss loss = {.keeps = KEEPS_NOTHING};
  struct error error;
  CHECK(disk_lose_power(bench->disk, &loss, &error) == 0, "%s", error.message);
}

static void begin_incarnation(struct places_bench *bench) {
  start_master(bench);
  open_client(bench);
}

static void end_incarnation(struct places_bench *bench, int signal_number) {
  close_client(bench);
  end_master(bench, signal_number);
}

/* Runs a new node, then restarts it after a crash, on a disk that fails at one place. */
static void run_on_failing_disk(struct places_bench *bench) {
  const struct places_trial *trial = bench->trial;
  struct error error;
  if (trial) {
    const struct disk_fault fault = {.full_for_all = true,
                                     .quota = trial->fault->number == EDQUOT,
                                     .once = {.at = trial->at,
                                              .place = trial->place,
                                              .number = trial->fault->number,
                                              .for_ns = trial->fault->for_ns}};
    CHECK(disk_set(bench->disk, &fault, &error) == 0, "%s", error.message);
  }
  begin_incarnation(bench);
  make(bench, 0, OPERATIONS / 2);
  if (!bench->given_up) {
    end_incarnation(bench, SIGKILL);
    begin_incarnation(bench);
    make(bench, OPERATIONS / 2, OPERATIONS);
    /* These steps are slow, so skip them once the injected failure has occurred. */
    if (bench->sound || !is_hit(bench)) {
      fill_log(bench);
      back_up(bench);
    }
  }
  end_incarnation(bench, SIGTERM);
}

/* Restarts the master on a healthy disk and checks its data. */
static void run_on_healthy_disk(struct places_bench *bench) {
  bench->sound = true;
  begin_incarnation(bench);
  if (bench->first_number > 0)
    check_all(bench);
  bench->again = true;
  make(bench, 0, OPERATIONS);
  check_all(bench);
  if (bench->given_up)
    wrong(bench, "the master exited on a healthy disk");
  end_incarnation(bench, SIGKILL);
}

static void open_bench(struct places_bench *bench, struct places_trial *trial) {
  struct error error;
  char data[96], hidden[96];
  *bench =
      (struct places_bench){.directory = "/tmp/assay-disk-places-XXXXXX", .trial = trial, .sound = !trial};
  CHECK(mkdtemp(bench->directory), "%s", strerror(errno));
  if (trial)
    memcpy(trial->directory, bench->directory, sizeof trial->directory);
  /* Use a tmpfs, so that load on the machine's real disk does not affect the test. */
  CHECK(mount("tmpfs", bench->directory, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0700") == 0, "%s",
        strerror(errno));
  snprintf(data, sizeof data, "%s/data", bench->directory);
  snprintf(hidden, sizeof hidden, "%s/hidden", bench->directory);
  CHECK(disk_open("n1", data, hidden, NAMES_OF_DIRECTORY, NULL, &bench->disk, &error) == 0, "%s",
        error.message);
}

static void close_bench(struct places_bench *bench) {
  disk_close(bench->disk);
  directory_remove(bench->directory, NULL);
}

static int try_place(void *context) {
  struct places_trial *trial = context;
  struct places_bench bench;
  struct error error;
  open_bench(&bench, trial);
  run_on_failing_disk(&bench);
  const bool met = is_hit(&bench);
  CHECK(disk_set(bench.disk, NULL, &error) == 0, "%s", error.message);
  for (int life = 0; met && life < 2; life++) {
    run_on_healthy_disk(&bench);
    lose_power(&bench);
  }
  close_bench(&bench);
  trial->outcome = met ? HELD : NOT_MET;
  return 0;
}

static int record(void *context) {
  (void)context;
  struct places_bench bench;
  struct error error;
  open_bench(&bench, NULL);
  run_on_failing_disk(&bench);
  CHECK(disk_read_places(bench.disk, &work->places, &error) == 0, "%s", error.message);
  close_bench(&bench);
  return 0;
}

/* -- Running all trials ---------------------------------------------------------------------------------- */

/* Maximum number of calls tried per place. The only very frequent calls are those that fill a log segment
 * chunk by chunk, and these are all alike. */
#define CALLS_MOST 32

/* Lists all trials in random order. The first ones form the sample, in which all kinds are equally
 * represented. */
static void choose_trials(bool all, const char *wanted) {
  struct random random;
  char name[200];
  random_seed(&random, 1);
  for (size_t place = 0; place < work->places.count; place++) {
    const uint64_t calls = work->places.calls[place];
    const uint64_t capped = calls < CALLS_MOST ? calls : CALLS_MOST;
    const uint64_t tried = all ? capped : 1;
    for (size_t fault = 0; fault < ARRAY_SIZE(faults); fault++)
      for (uint64_t i = 0; i < tried && work->count < TRIALS_MAX; i++) {
        const uint64_t from = calls * i / tried, until = calls * (i + 1) / tried;
        struct places_trial *trial = &work->trials[work->count++];
        *trial = (struct places_trial){.place = work->places.places[place],
                                       .at = from + 1 + random_below(&random, until - from),
                                       .fault = &faults[fault]};
        name_trial(trial, name, sizeof name);
        work->count -= wanted && !strstr(name, wanted);
      }
  }
  for (size_t i = 0; i < work->count; i++)
    work->order[i] = (uint32_t)i;
  random_shuffle(&random, work->order, work->count, sizeof *work->order);
  if (!all && work->count > SAMPLE)
    work->count = SAMPLE;
}

static int run_inside(int (*body)(void *context), void *context) {
  struct error error;
  int status = -1;
  CHECK(sandbox_run(body, context, NULL, &status, &error) == 0, "%s", error.message);
  return status;
}

static void run_lane(void) {
  char name[200];
  for (size_t i; (i = atomic_fetch_add(&work->next, 1)) < work->count;) {
    struct places_trial *trial = &work->trials[work->order[i]];
    const int status = run_inside(try_place, trial);
    if (status == 128 + SIGINT || status == 128 + SIGTERM)
      atomic_store(&work->next, work->count); /* the user interrupted the test: start no more trials */
    else if (status != 0) {
      name_trial(trial, name, sizeof name);
      fprintf(stderr, "the trial exited with status %d: %s\n", status, name);
      trial->outcome = LOST;
    }
    directory_remove(trial->directory, NULL);
  }
}

static int report(void) {
  size_t outcomes[LOST + 1] = {0};
  for (size_t i = 0; i < work->count; i++)
    outcomes[work->trials[work->order[i]].outcome]++;
  printf("%zu places tried, %zu failed; %zu were not reached again\n", outcomes[HELD] + outcomes[LOST],
         outcomes[LOST], outcomes[NOT_MET]);
  return outcomes[LOST] > 0 || outcomes[HELD] == 0;
}

int main(void) {
  log_open("disk-places", LOG_LEVEL_ERROR);
  signal(SIGPIPE, SIG_IGN); /* the master may exit while its client is still writing */
  const struct skip *missing = sandbox_supported(NULL) == 0 ? missing_fuse() : &SKIP_NAMESPACES;
  if (missing) {
    skip_print(stdout, missing);
    return EXIT_SKIPPED;
  }
  work = mmap(NULL, sizeof *work, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  CHECK(work != MAP_FAILED, "%s", strerror(errno));
  if (run_inside(record, NULL) != 0)
    return 1;
  const char *wanted = getenv("ASSAY_PLACES");
  const bool some = !wanted || wanted[0] == '\0', all = !some && strcmp(wanted, "all") == 0;
  choose_trials(!some, some || all ? NULL : wanted);
  for (size_t lane = 0; lane < LANES; lane++)
    if (fork() == 0) {
      run_lane();
      _exit(0);
    }
  while (wait(NULL) > 0)
    ;
  return report();
}
