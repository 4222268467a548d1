#include "harness/master/sim/pool.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/common/stops.h"
#include "harness/settings/bugs.h"

/* Number of seeds queued per worker, so that it never waits for the parent to wake up. */
#define AHEAD 2
/* Maximum number of results that are buffered while lower seeds are still running. */
#define WINDOW 4096
#define TICK_MS 100
/* Bytes of free heap that a worker retains. Otherwise malloc returns the memory to the kernel after each seed
 * and must request it again for the next. */
#define SPARE_MEMORY (16 << 20)

struct seed_worker {
  pid_t pid; /* 0 if no worker is running in this slot */
  int socket, log;
  uint64_t queue[AHEAD]; /* seeds sent to the worker that have no result yet */
  size_t queued;
  int64_t began_ns; /* time when the worker started on queue[0] */
  bool timed_out;
};

/* Shared memory that the parent reads after a worker has died. Each worker has its own cache line. */
struct worker_shared {
  _Alignas(64) struct sim_progress progress;
};

struct seed_pool {
  const struct seed_pool_options *options;
  struct pool_totals *totals;
  struct seed_worker workers[SIM_JOBS_MAX];
  struct worker_shared *shared; /* one entry per worker */
  struct seed_record *window;   /* buffered results, indexed by seed % WINDOW */
  bool *waiting;
  uint64_t again[SIM_JOBS_MAX * AHEAD]; /* seeds to reassign because their worker died */
  size_t again_count;
  /* Ring buffer of recent seeds whose worker died of SIGKILL or SIGTERM. Each gets one retry. */
  uint64_t killed[SIM_JOBS_MAX];
  size_t kills;
  /* `next` is the next seed to assign to a worker, and `last` the last one. `commit` is the next seed whose
   * result is added to the totals. */
  uint64_t next, last, commit;
  bool finished;
  int64_t began_ns;
};

/* ---- Kinds ---- */

enum {
  KIND_NONE,
  KIND_INVARIANT,
  KIND_HISTORY,
  KIND_LIVENESS,
  KIND_FATAL,
  KIND_CRASH,
  KIND_STUCK,
  KIND_UNKNOWN
};

const char *pool_kind_name(size_t kind) {
  static const char *const names[POOL_KINDS] = {"none",  "invariant", "history", "liveness",
                                                "fatal", "crash",     "stuck",   "unknown"};
  assert(kind < POOL_KINDS);
  return names[kind];
}

static size_t kind_of(const struct seed_record *record) {
  static const size_t kinds[] = {[EVIDENCE_NONE] = KIND_NONE,       [EVIDENCE_INVARIANT] = KIND_INVARIANT,
                                 [EVIDENCE_HISTORY] = KIND_HISTORY, [EVIDENCE_LIVENESS] = KIND_LIVENESS,
                                 [EVIDENCE_FATAL] = KIND_FATAL,     [EVIDENCE_UNKNOWN] = KIND_UNKNOWN};
  if (record->stuck)
    return KIND_STUCK;
  return record->signal != 0 ? KIND_CRASH : kinds[record->evidence];
}

const char *seed_kind(const struct seed_record *record) {
  return pool_kind_name(kind_of(record));
}

bool seed_failed(const struct seed_record *record) {
  const size_t kind = kind_of(record);
  return kind != KIND_NONE && kind != KIND_UNKNOWN;
}

struct seed_record seed_record_of(uint64_t seed, const struct simulation_result *result, int64_t cpu_ns) {
  struct seed_record record = {.seed = seed,
                               .evidence = result->evidence,
                               .at = result->at,
                               .digest = result->digest,
                               .transitions = result->transitions,
                               .at_ns = result->at_ns,
                               .simulated_ns = result->simulated_ns,
                               .cpu_ns = cpu_ns,
                               .operations = result->operations,
                               .ok = result->ok,
                               .fail = result->fail,
                               .info = result->info,
                               .elections = result->elections,
                               .snapshots_sent = result->snapshots_sent,
                               .crashes = result->crashes};
  snprintf(record.invariant, sizeof record.invariant, "%s", result->invariant);
  shown_copy(record.text, sizeof record.text, result->text, true); /* the text may quote corrupted names */
  memcpy(record.faults, result->faults, sizeof record.faults);
  return record;
}

/* ---- In a worker ---- */

void pool_become_worker(int log) {
  const struct rlimit none = {0, 0};
  setrlimit(RLIMIT_CORE, &none);
  signal(SIGINT, SIG_IGN); /* the parent handles terminal signals */
  signal(SIGHUP, SIG_IGN);
  signal(SIGTERM, SIG_DFL);
  if (log >= 0)
    dup2(log, STDERR_FILENO);
  log_open("sim", LOG_LEVEL_ERROR);
  mallopt(M_TOP_PAD, SPARE_MEMORY);
}

static int64_t cpu_now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

static struct seed_record run_seed(const struct seed_pool_options *options, uint64_t seed,
                                   struct sim_progress *progress) {
  struct simulation_options simulation = options->simulation;
  simulation.progress = progress;
  *progress = (struct sim_progress){0};
  struct plan generated = {0};
  struct error error = {0};
  const int64_t began_ns = cpu_now_ns();
  if (!options->plan && !options->source && plan_draw(seed, &options->draw, &generated, &error) != 0) {
    fprintf(stderr, "%s\n", error.message);
    _exit(EXIT_HARNESS);
  }
  struct simulation_result result = {0};
  if (options->source)
    options->source->run(options->context, seed, &simulation, &result);
  else
    simulate(options->plan ? options->plan : &generated, &simulation, &result);
  const struct seed_record record = seed_record_of(seed, &result, cpu_now_ns() - began_ns);
  simulation_result_free(&result);
  plan_free(&generated);
  return record;
}

static _Noreturn void work(const struct seed_pool_options *options, int socket,
                           struct sim_progress *progress) {
  if (options->bug)
    bugs_enable(options->bug);
  uint64_t seed;
  while (recv(socket, &seed, sizeof seed, 0) == (ssize_t)sizeof seed) {
    if (ftruncate(STDERR_FILENO, 0) == 0)
      lseek(STDERR_FILENO, 0, SEEK_SET);
    const struct seed_record record = run_seed(options, seed, progress);
    if (send(socket, &record, sizeof record, MSG_NOSIGNAL) != (ssize_t)sizeof record)
      _exit(EXIT_HARNESS);
  }
  _exit(0);
}

/* -- Managing workers from the parent -------------------------------------------------------------------- */

static int start_worker(struct seed_pool *pool, struct seed_worker *worker, struct error *error) {
  int pair[2];
  struct sim_progress *progress = &pool->shared[worker - pool->workers].progress;
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a socket to a worker");
  const int log = memfd_create("words", MFD_CLOEXEC);
  fflush(NULL);
  const pid_t pid = spawn_fork(SIGKILL);
  if (pid == 0) {
    pool_become_worker(log);
    /* Close the inherited sockets to other workers, so that each connection stays private to the parent and
     * its worker and closing it is noticed. */
    for (size_t i = 0; i < pool->options->jobs; i++)
      if (pool->workers[i].pid != 0)
        close(pool->workers[i].socket);
    close(pair[0]);
    work(pool->options, pair[1], progress);
  }
  close(pair[1]);
  if (pid < 0) {
    close(pair[0]);
    close(log);
    return error_set_errno(error, ERR_IO, "cannot start a process");
  }
  *worker = (struct seed_worker){.pid = pid, .socket = pair[0], .log = log};
  return 0;
}

void pool_last_log_line(int log, char *out, size_t size) {
  char tail[2048];
  out[0] = '\0';
  struct stat info;
  const off_t end = fstat(log, &info) == 0 ? info.st_size : 0;
  const off_t from = end > (off_t)sizeof tail - 1 ? end - (off_t)sizeof tail + 1 : 0;
  ssize_t length = end > 0 ? pread(log, tail, sizeof tail - 1, from) : 0;
  while (length > 0 && tail[length - 1] == '\n')
    length--;
  if (length <= 0)
    return;
  tail[length] = '\0';
  const char *line = strrchr(tail, '\n');
  shown_copy(out, size, line ? line + 1 : tail, false);
}

static void close_worker(struct seed_worker *worker) {
  close(worker->socket);
  close(worker->log);
  worker->pid = 0;
}

/* -- Counting results in seed order ---------------------------------------------------------------------- */

uint64_t pool_fold_digest(uint64_t so_far, uint64_t seed, uint64_t digest) {
  const uint64_t pair[2] = {seed, digest};
  return checksum_fold(so_far, pair, sizeof pair);
}

static void count_record(struct pool_totals *totals, const struct seed_record *record) {
  const size_t kind = kind_of(record);
  totals->digest = pool_fold_digest(totals->digest, record->seed, record->digest);
  if (seed_failed(record) && totals->failed++ == 0)
    totals->first_failed = record->seed;
  totals->unknown += kind == KIND_UNKNOWN;
  totals->kinds[kind]++;
  totals->seeds++;
  totals->transitions += record->transitions;
  totals->operations += record->operations;
  totals->ok += record->ok;
  totals->fail += record->fail;
  totals->info += record->info;
  totals->elections += record->elections;
  totals->snapshots_sent += record->snapshots_sent;
  totals->crashes += record->crashes;
  for (size_t i = 0; i < FAULT_KINDS_MODELLED; i++)
    totals->faults[i] += record->faults[i];
  totals->simulated_ns += record->simulated_ns;
  totals->cpu_ns += record->cpu_ns;
}

static void commit(struct seed_pool *pool) {
  const struct seed_pool_options *options = pool->options;
  while (!pool->finished && pool->waiting[pool->commit % WINDOW]) {
    const struct seed_record *record = &pool->window[pool->commit % WINDOW];
    assert(record->seed == pool->commit);
    pool->waiting[pool->commit % WINDOW] = false;
    count_record(pool->totals, record);
    if (options->each)
      options->each(options->context, record);
    const bool spent =
        options->transition_budget != 0 && pool->totals->transitions >= options->transition_budget;
    pool->finished = pool->commit == pool->last || spent;
    pool->commit++;
  }
}

static void receive_record(struct seed_pool *pool, const struct seed_record *record) {
  assert(record->seed >= pool->commit && record->seed - pool->commit < WINDOW);
  pool->window[record->seed % WINDOW] = *record;
  pool->waiting[record->seed % WINDOW] = true;
  if (pool->options->stop_at_first && seed_failed(record) && record->seed < pool->last)
    pool->last = record->seed;
  commit(pool);
}

/* ---- The loop ---- */

/* Picks the next seed to assign. Returns 1 if there is one, 0 if there is none right now, or a negative
 * error. */
static int next_seed(struct seed_pool *pool, uint64_t *seed, struct error *error) {
  const struct run_source *source = pool->options->source;
  if (pool->again_count > 0) {
    *seed = pool->again[--pool->again_count];
    return 1;
  }
  if (pool->next > pool->last || pool->next - pool->commit >= WINDOW ||
      (source && source->awaits(pool->next) >= pool->commit))
    return 0;
  *seed = pool->next++;
  const int status = source ? source->prepare(pool->options->context, *seed, error) : 0;
  return status == 0 ? 1 : status;
}

/* Sends seeds to a worker until it has `wanted` queued. */
static int feed(struct seed_pool *pool, struct seed_worker *worker, size_t wanted, struct error *error) {
  while (worker->pid != 0 && worker->queued < wanted) {
    uint64_t seed;
    const int status = next_seed(pool, &seed, error);
    if (status != 1)
      return status;
    if (worker->queued == 0)
      worker->began_ns = time_monotonic_ns();
    worker->queue[worker->queued++] = seed;
    /* A send error is ignored: a dead worker is detected when its socket is read. */
    (void)!send(worker->socket, &seed, sizeof seed, MSG_NOSIGNAL);
  }
  return 0;
}

/* Gives every worker one seed before any gets a second, in case there are only a few seeds. */
static int feed_all(struct seed_pool *pool, struct error *error) {
  int status = 0;
  for (size_t wanted = 1; wanted <= AHEAD; wanted++)
    for (size_t i = 0; i < pool->options->jobs && status == 0; i++)
      status = feed(pool, &pool->workers[i], wanted, error);
  return status;
}

/* Returns true if a seed should be retried after its worker was killed. A user or the OOM killer may kill any
 * worker, so SIGKILL or SIGTERM counts against a seed only the second time. */
static bool gets_second_try(struct seed_pool *pool, uint64_t seed, int signal) {
  if (signal != SIGKILL && signal != SIGTERM)
    return false;
  for (size_t i = 0; i < pool->kills && i < SIM_JOBS_MAX; i++)
    if (pool->killed[i] == seed)
      return false;
  pool->killed[pool->kills++ % SIM_JOBS_MAX] = seed;
  return true;
}

/* Reaps and replaces a dead worker, and requeues the seeds that it had not started. Its current seed is
 * recorded as failed, unless gets_second_try() allows a retry. Returns an error if the worker exited instead
 * of being killed by a signal. */
static int reap_worker(struct seed_pool *pool, struct seed_worker *worker, struct error *error) {
  int status = 0;
  while (waitpid(worker->pid, &status, 0) < 0 && errno == EINTR)
    continue;
  char log[400];
  pool_last_log_line(worker->log, log, sizeof log);
  const struct seed_worker dead = *worker;
  close_worker(worker);
  if (WIFSIGNALED(status) && dead.queued == 0) /* the worker was idle */
    return start_worker(pool, worker, error);
  if (!WIFSIGNALED(status))
    return error_set(error, ERR_IO, "a worker exited with code %d: %s", WEXITSTATUS(status), log);
  const struct sim_progress *progress = &pool->shared[worker - pool->workers].progress;
  struct seed_record record = {.seed = dead.queue[0],
                               .signal = WTERMSIG(status),
                               .stuck = dead.timed_out,
                               .at = progress->transition,
                               .at_ns = progress->at_ns};
  if (dead.timed_out)
    snprintf(record.text, sizeof record.text, "did not finish within %lld s of wall-clock time",
             (long long)(pool->options->seed_budget_ns / NS_PER_S));
  else
    snprintf(record.text, sizeof record.text, "signal %d (%s)%s%s", record.signal, strsignal(record.signal),
             log[0] ? ": " : "", log);
  for (size_t i = 1; i < dead.queued; i++)
    pool->again[pool->again_count++] = dead.queue[i];
  if (!dead.timed_out && gets_second_try(pool, record.seed, record.signal))
    pool->again[pool->again_count++] = record.seed;
  else
    receive_record(pool, &record);
  return pool->finished ? 0 : start_worker(pool, worker, error);
}

static int receive_result(struct seed_pool *pool, struct seed_worker *worker, struct error *error) {
  struct seed_record record;
  if (recv(worker->socket, &record, sizeof record, MSG_DONTWAIT) != (ssize_t)sizeof record)
    return reap_worker(pool, worker, error);
  assert(worker->queued > 0 && record.seed == worker->queue[0]);
  worker->queued--;
  memmove(worker->queue, worker->queue + 1, worker->queued * sizeof *worker->queue);
  worker->began_ns = time_monotonic_ns();
  receive_record(pool, &record);
  return 0;
}

/* Stops assigning new seeds. Those already assigned still run to completion. */
static void stop_assigning(struct seed_pool *pool) {
  if (pool->next == pool->options->first) {
    pool->finished = true;
    return;
  }
  if (pool->last >= pool->next)
    pool->last = pool->next - 1;
  pool->finished = pool->commit > pool->last;
}

static void watch_time(struct seed_pool *pool) {
  const struct seed_pool_options *options = pool->options;
  const int64_t now_ns = time_monotonic_ns();
  struct pool_totals *totals = pool->totals;
  totals->wall_ns = now_ns - pool->began_ns;
  if (stops_count() > 0 && !totals->interrupted) {
    totals->interrupted = true;
    stop_assigning(pool);
  }
  if (options->time_budget_ns != 0 && totals->wall_ns >= options->time_budget_ns && !totals->out_of_time &&
      pool->next <= pool->last) {
    totals->out_of_time = true;
    stop_assigning(pool);
  }
  for (size_t i = 0; i < options->jobs; i++) {
    struct seed_worker *worker = &pool->workers[i];
    if (worker->pid != 0 && worker->queued > 0 && now_ns - worker->began_ns > options->seed_budget_ns) {
      worker->timed_out = true;
      kill(worker->pid, SIGKILL);
    }
  }
}

static int loop(struct seed_pool *pool, struct error *error) {
  const struct seed_pool_options *options = pool->options;
  int64_t ticked_ns = 0;
  int status = 0;
  while (status == 0 && !pool->finished) {
    struct pollfd sockets[SIM_JOBS_MAX];
    status = feed_all(pool, error);
    if (status != 0)
      break;
    for (size_t i = 0; i < options->jobs; i++)
      sockets[i] =
          (struct pollfd){.fd = pool->workers[i].pid != 0 ? pool->workers[i].socket : -1, .events = POLLIN};
    poll(sockets, (nfds_t)options->jobs, TICK_MS);
    for (size_t i = 0; i < options->jobs && status == 0 && !pool->finished; i++)
      if (sockets[i].fd >= 0 && sockets[i].revents != 0)
        status = receive_result(pool, &pool->workers[i], error);
    watch_time(pool);
    if (options->tick && time_monotonic_ns() - ticked_ns >= TICK_MS * NS_PER_MS) {
      ticked_ns = time_monotonic_ns();
      options->tick(options->context, pool->totals);
    }
  }
  return status;
}

static void end_workers(struct seed_pool *pool) {
  for (size_t i = 0; i < pool->options->jobs; i++) {
    struct seed_worker *worker = &pool->workers[i];
    if (worker->pid == 0)
      continue;
    kill(worker->pid, SIGKILL);
    while (waitpid(worker->pid, NULL, 0) < 0 && errno == EINTR)
      continue;
    close_worker(worker);
  }
}

unsigned pool_jobs(void) {
  const unsigned processors = processor_count();
  return processors < SIM_JOBS_MAX ? processors : SIM_JOBS_MAX;
}

int pool_run(const struct seed_pool_options *options, struct pool_totals *totals, struct error *error) {
  assert(options->jobs >= 1 && options->jobs <= SIM_JOBS_MAX);
  assert(options->first <= options->last && options->last <= SIM_SEED_MAX);
  *totals = (struct pool_totals){0};
  const size_t shared_size = options->jobs * sizeof(struct worker_shared);
  struct worker_shared *shared =
      mmap(NULL, shared_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED)
    return error_set_errno(error, ERR_IO, "cannot map memory for the workers");
  struct seed_pool pool = {.options = options,
                           .shared = shared,
                           .totals = totals,
                           .window = xcalloc(WINDOW, sizeof *pool.window),
                           .waiting = xcalloc(WINDOW, sizeof *pool.waiting),
                           .next = options->first,
                           .commit = options->first,
                           .last = options->last,
                           .began_ns = time_monotonic_ns()};
  stops_catch();
  int status = 0;
  for (size_t i = 0; i < options->jobs && status == 0; i++)
    status = start_worker(&pool, &pool.workers[i], error);
  if (status == 0)
    status = loop(&pool, error);
  end_workers(&pool);
  totals->wall_ns = time_monotonic_ns() - pool.began_ns;
  stops_release();
  munmap(shared, shared_size);
  free(pool.window);
  free(pool.waiting);
  return status;
}
