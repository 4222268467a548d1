/* clock.c: the nemesis's side of clock.h and page.h. */
#include "nemesis/clock/clock.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "nemesis/clock/page.h"
#include "nemesis/schedule/fault.h"

/* A new struct clock_line takes effect this long after it is computed, which is more than the writer usually
 * loses to preemption. */
#define LEAD_NS (1 * NS_PER_MS)

int clock_setting_check(const struct clock_setting *setting, struct error *error) {
  if (setting->offset_ns > CLOCK_OFFSET_MAX_NS || setting->offset_ns < -CLOCK_OFFSET_MAX_NS)
    return error_set(error, ERR_BAD_INPUT, "a clock offset must be at most ten years in either direction");
  if (!(setting->rate >= CLOCK_RATE_MIN && setting->rate <= CLOCK_RATE_MAX))
    return error_set(error, ERR_BAD_INPUT, "a clock rate must be between %g and %g, not %g", CLOCK_RATE_MIN,
                     CLOCK_RATE_MAX, setting->rate);
  return 0;
}

static char *find_shim(struct error *error) {
#ifdef ASSAY_THREAD_SANITIZER
  error_set(error, ERR_UNSUPPORTED,
            "clock faults do not work with ThreadSanitizer, which must intercept every wait: use "
            "another build");
  return NULL;
#else
  char *directory = program_directory();
  if (!directory) {
    error_set(error, ERR_UNSUPPORTED, "cannot find the path of this program: is /proc mounted?");
    return NULL;
  }
  char *path = path_join(directory, "../lib/assay/libassay-clock.so");
  char *found = realpath(path, NULL);
  if (!found)
    error_set_errno(error, ERR_UNSUPPORTED,
                    "cannot load the clock shim %s (build the target assay-clock, or reinstall "
                    "Assay)",
                    path);
  free(directory);
  free(path);
  return found;
#endif
}

/* The loader splits LD_PRELOAD at spaces and colons, expands names such as $LIB, and has no escapes. */
static bool is_preloadable(const char *path) {
  return path && path[0] == '/' && !strpbrk(path, " :$");
}

static int link_shim(struct clock_shim *shim, const char *target, const char *parent, struct error *error) {
  char *directory = path_join(parent, "assay-clock-XXXXXX");
  if (!mkdtemp(directory)) {
    error_set_errno(error, ERR_UNSUPPORTED,
                    "cannot create a link to the clock shim in %s (set TMPDIR to a writable directory)",
                    parent);
    free(directory);
    return ERR_UNSUPPORTED;
  }
  shim->link_directory = directory;
  shim->path = path_join(directory, "libassay-clock.so");
  assert(is_preloadable(shim->path));
  /* A node may switch to another user. */
  if (chmod(directory, 0755) == 0 && symlink(target, shim->path) == 0)
    return 0;
  error_set_errno(error, ERR_UNSUPPORTED, "cannot create %s, a link to the clock shim", shim->path);
  clock_shim_close(shim);
  return ERR_UNSUPPORTED;
}

int clock_shim_open(struct clock_shim *shim, const char *temporary, struct error *error) {
  *shim = (struct clock_shim){0};
  char *found = find_shim(error);
  if (!found)
    return ERR_UNSUPPORTED;
  if (is_preloadable(found)) {
    shim->path = found;
    return 0;
  }
  const int status = link_shim(shim, found, is_preloadable(temporary) ? temporary : "/tmp", error);
  free(found);
  return status;
}

void clock_shim_close(struct clock_shim *shim) {
  if (shim->link_directory) {
    unlink(shim->path);
    rmdir(shim->link_directory);
  }
  free(shim->link_directory);
  free(shim->path);
  *shim = (struct clock_shim){0};
}

/* Returns "name=value". If `separator` is not 0, appends it and the variable's current value, if any. */
static char *variable(const char *name, const char *value, char separator) {
  struct bytes text = {0};
  const char *before = separator ? getenv(name) : NULL;
  bytes_append_format(&text, "%s=%s", name, value);
  if (before && *before)
    bytes_append_format(&text, "%c%s", separator, before);
  return (char *)text.data;
}

char **clock_environment(const char *preload, const char *shim, const char *page_path) {
  char **environment = xcalloc(4, sizeof *environment);
  environment[0] = variable(preload, shim, ':');
  environment[1] = variable(CLOCK_PAGE_VARIABLE, page_path, 0);
  environment[2] = variable("ASAN_OPTIONS", CLOCK_ASAN_OPTION, ':');
  return environment;
}

void clock_environment_free(char **environment) {
  for (char **entry = environment; entry && *entry; entry++)
    free(*entry);
  free((void *)environment);
}

/* Each sample is too small by the time between its two readings, so the largest is the best. */
static int64_t measure_ahead_ns(clockid_t clock) {
  int64_t best_ns = INT64_MIN;
  for (int sample = 0; sample < 8; sample++) {
    struct timespec now = {0};
    clock_gettime(clock, &now);
    const int64_t ahead_ns = now.tv_sec * NS_PER_S + now.tv_nsec - time_monotonic_ns();
    best_ns = ahead_ns > best_ns ? ahead_ns : best_ns;
  }
  return best_ns;
}

/* The error of a measurement is ignored, because a change would make a drifting clock jump. */
static void update_ahead(struct clock_page *page) {
  static const clockid_t alike[][3] = {{CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_REALTIME_ALARM},
                                       {CLOCK_BOOTTIME, CLOCK_BOOTTIME, CLOCK_BOOTTIME_ALARM},
                                       {CLOCK_TAI, CLOCK_TAI, CLOCK_TAI}};
  for (size_t i = 0; i < ARRAY_SIZE(alike); i++) {
    const int64_t ahead_ns = measure_ahead_ns(alike[i][0]);
    if (llabs(ahead_ns - page->ahead_ns[alike[i][0]]) > LEAD_NS / 10)
      for (size_t j = 0; j < ARRAY_SIZE(alike[i]); j++)
        page->ahead_ns[alike[i][j]] = ahead_ns;
  }
}

int clock_page_open(const char *path, struct clock_page **opened, struct error *error) {
  /* Always create a new file, so that a process that still maps the old one is not affected. */
  unlink(path);
  const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot create %s", path);
  struct clock_page *page = MAP_FAILED;
  if (ftruncate(fd, sizeof *page) == 0)
    page = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  const int status = page == MAP_FAILED ? error_set_errno(error, ERR_IO, "cannot map %s", path) : 0;
  close(fd);
  if (status != 0)
    return status;
  const struct clock_line right = {.from_ns = time_monotonic_ns(), .rate = 1};
  page->lines[0] = page->lines[1] = (struct clock_lines){.before = right, .now = right};
  update_ahead(page);
  /* NTP moves this one against the others, so an update could set it back. */
  page->ahead_ns[CLOCK_MONOTONIC_RAW] = measure_ahead_ns(CLOCK_MONOTONIC_RAW);
  page->readers = READERS_ALL;
  page->magic = CLOCK_PAGE_MAGIC;
  *opened = page;
  return 0;
}

void clock_page_close(struct clock_page *page) {
  if (page)
    munmap(page, sizeof *page);
}

static void wait_until(int64_t true_ns) {
  const struct timespec until = {.tv_sec = true_ns / NS_PER_S, .tv_nsec = true_ns % NS_PER_S};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == EINTR)
    ;
}

static bool approaches_true_time(double rate, int64_t offset_ns) {
  return offset_ns == 0 ? rate == 1 : rate != 1 && (rate < 1) == (offset_ns > 0);
}

/* Returns the rate that takes a monotonic clock with this rate and offset back to the true time. It differs
 * from 1 by the same factor as the drift, because a system may be safe only within that bound. */
static double return_rate(double rate, int64_t offset_ns) {
  if (offset_ns == 0)
    return 1;
  return approaches_true_time(rate, offset_ns) ? rate : 1 / rate;
}

static void publish(struct clock_page *page, const struct clock_lines *next) {
  const uint64_t sequence = atomic_load_explicit(&page->sequence, memory_order_relaxed);
  page->lines[(sequence + 1) & 1] = *next;
  atomic_store_explicit(&page->sequence, sequence + 1, memory_order_release);
}

void clock_page_set_speed(struct clock_page *page, const struct clock_speed *speed) {
  struct clock_lines next = clock_page_read(page);
  next.speed = *speed;
  publish(page, &next);
}

int clock_page_set(struct clock_page *page, const struct clock_setting *setting, struct error *error) {
  const int status = clock_setting_check(setting, error);
  if (status != 0)
    return status;
  update_ahead(page);
  struct clock_lines next = clock_page_read(page);
  next.before = next.now;
  const int64_t true_ns = time_monotonic_ns() + LEAD_NS, from_ns = clock_shared_ns(&next.speed, true_ns);
  next.now =
      (struct clock_line){.from_ns = from_ns,
                          .wall_ns = setting->offset_ns,
                          .monotonic_ns = next.before.monotonic_ns + clock_line_drift(&next.before, from_ns),
                          .rate = setting->rate};
  if (setting->rate == 1) {
    next.now.rate = return_rate(next.before.rate, next.now.monotonic_ns);
    next.now.wall_ns += next.now.monotonic_ns;
  }
  publish(page, &next);
  wait_until(true_ns);
  return 0;
}

struct clock_setting clock_page_get(const struct clock_page *page) {
  const struct clock_lines lines = clock_page_read(page);
  const int64_t now_ns = clock_shared_ns(&lines.speed, time_monotonic_ns());
  const struct clock_line *line = clock_line_at(&lines, now_ns);
  return (struct clock_setting){.offset_ns = line->wall_ns + clock_line_drift(line, now_ns),
                                .rate = clock_line_rate(line, now_ns)};
}

bool clock_page_seen(const struct clock_page *page) {
  const struct clock_line line = clock_page_read(page).now;
  const bool heals = line.wall_ns == line.monotonic_ns && approaches_true_time(line.rate, line.monotonic_ns);
  return heals || atomic_load_explicit(&page->seen, memory_order_relaxed) ==
                      atomic_load_explicit(&page->sequence, memory_order_relaxed) + 1;
}

bool clock_page_ever_seen(const struct clock_page *page) {
  return atomic_load_explicit(&page->seen, memory_order_relaxed) != 0;
}

void clock_page_watch(struct clock_page *page, int port) {
  page->port = port;
  page->readers = 0;
}

unsigned clock_page_end_watch(struct clock_page *page) {
  return atomic_exchange(&page->readers, READERS_ALL);
}

pid_t clock_page_reader(const struct clock_page *page) {
  return atomic_load_explicit(&page->reader, memory_order_acquire);
}
