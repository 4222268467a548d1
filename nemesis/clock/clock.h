/* clock.h: offsets a node's clocks and makes them run fast or slow, without affecting any other process.
 *
 * There are two methods. If nodes share a machine, a small preloaded library (shim.c) changes the clock
 * values that the node reads, and a tracer does so for the programs that it cannot reach (tracing.h). This
 * needs no privileges and never affects the clock on which the history relies. If a node has its
 * own machine, that machine's clock is set (host_clock.h).
 *
 * libfaketime is not used because it picks up a new setting up to 10 s late, or makes each call 50 to 100
 * times slower if configured to check every time. It also changes file times and overrides getpid and
 * getrandom. */
#ifndef ASSAY_NEMESIS_CLOCK_H
#define ASSAY_NEMESIS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/base.h"

/* The offset and the rate of a clock. An offset moves only the wall clock (CLOCK_REALTIME), as setting the
 * time does. A rate also affects the monotonic clock and therefore every wait, because one oscillator drives
 * both. */
struct clock_setting {
  int64_t offset_ns; /* How far the wall clock is ahead of the true time when it is set or read. */
  double rate;       /* Clock seconds per true second; 1 is correct. */
};

#define CLOCK_RIGHT ((struct clock_setting){.offset_ns = 0, .rate = 1})
#define CLOCK_OFFSET_MAX_NS (INT64_C(10) * 365 * 24 * 3600 * NS_PER_S)

/* Returns ERR_BAD_INPUT, with the valid range, if the setting is out of range. */
int clock_setting_check(const struct clock_setting *setting, struct error *error);

/* ---- Nodes on this machine ---- */

struct clock_page;
struct clock_speed;

struct clock_shim {
  char *path;           /* A path of the shim that is valid in LD_PRELOAD. NULL if the shim is not open. */
  char *link_directory; /* The temporary directory that contains `path`, or NULL if none was needed. */
};

/* Finds the shim, which is in lib/assay next to the running program's directory. If LD_PRELOAD cannot hold
 * that path, creates a link to it in a new directory below `temporary`, or below /tmp if `temporary` is NULL
 * or unsuitable too. Returns ERR_UNSUPPORTED with the reason if the shim cannot be used. */
int clock_shim_open(struct clock_shim *shim, const char *temporary, struct error *error);
/* Removes the link, so nodes must not start programs afterwards. Accepts a shim that is not open. */
void clock_shim_close(struct clock_shim *shim);

/* Lets a node built with AddressSanitizer accept a library that is loaded before its runtime. */
#define CLOCK_ASAN_OPTION "verify_asan_link_order=0"

/* Returns the NULL-terminated "NAME=value" strings to add to a node's environment. `preload` is the name of
 * the variable that receives the shim's path: LD_PRELOAD, or a variable that is copied to LD_PRELOAD
 * later. */
char **clock_environment(const char *preload, const char *shim, const char *page_path);
void clock_environment_free(char **environment);

/* Creates the file that one node reads, with the clock set to the true time. */
int clock_page_open(const char *path, struct clock_page **page, struct error *error);
void clock_page_close(struct clock_page *page); /* Keeps the file and the clock setting. Accepts NULL. */

/* Sets the node's clock, and blocks for about 1 ms until the setting has taken effect. Calls must not
 * overlap.
 *
 * A setting with rate 1 first returns the monotonic clock to the true time, by running all clocks at the
 * inverse of their last rate; clock_page_get() reports another rate until that is done. A lasting offset
 * would falsify every deadline that reaches the kernel without the C library (io_uring, inline system calls).
 */
int clock_page_set(struct clock_page *page, const struct clock_setting *setting, struct error *error);
struct clock_setting clock_page_get(const struct clock_page *page);

/* Replaces the shared time (page.h), to which the settings above are relative. The new one must differ only
 * in the future, unless no process reads the page yet. */
void clock_page_set_speed(struct clock_page *page, const struct clock_speed *speed);

/* Returns the pid of the last process that mapped the page, or 0. */
pid_t clock_page_reader(const struct clock_page *page);
/* Returns true if a process has read a clock from the page since the last setting. Always returns true if the
 * last setting was CLOCK_RIGHT, because the node may be blocked until its clock is correct again. */
bool clock_page_seen(const struct clock_page *page);
/* Returns true if a process has read a clock from the page since it was created. */
bool clock_page_ever_seen(const struct clock_page *page);

/* The second returns the READER_ flags (page.h) of the processes that have read a clock since the first. */
void clock_page_watch(struct clock_page *page, int port);
unsigned clock_page_end_watch(struct clock_page *page);

#endif
