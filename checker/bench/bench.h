/* bench.h: how fast the checker is on simulated histories, beside the search that other checkers use.
 * `assay bench checker` prints it; docs/checker-benchmarks.md tells what the cases are.
 *
 *   CASE = CLASS ":" CLIENTS "x" OPERATIONS { ":" ( UNKNOWN "%" | SHAPE | COUNT "=" N | VIOLATION ) }
 *   hot:16x10k:5%              16 clients, 10 000 operations, 5 % of them without an answer to the end
 *   wide:64x1m:stale           a million operations, one read of them answered from an old state
 *   nested:64x10k:5%:late      some unknown operations take effect long after their client gave up
 *   register:64x1k:values=5    five values are written over and over
 *
 * The classes stand in classes.h, nested.h and objects.h, the shapes in timed.h, the violations in
 * checker/test/simulator.h. */
#ifndef ASSAY_CHECKER_BENCH_BENCH_H
#define ASSAY_CHECKER_BENCH_BENCH_H

#include "checker/bench/classes.h"
#include "checker/bench/objects.h"
#include "checker/bench/reference.h"
#include "checker/bench/timed.h"
#include "checker/checker.h"

/* ---- Cases ---- */

#define HISTORY_CASE_NAME_SIZE 160u

enum case_family { FAMILY_FLAT, FAMILY_NESTED, FAMILY_OBJECTS };

/* Shapes that are not about time; they go on from enum timed_shape. */
enum { SHAPE_BATCHES = 1 << 4, SHAPE_ANONYMOUS = 1 << 5, SHAPE_HINTS = 1 << 6 };

struct history_case {
  enum case_family family;
  enum work_class class;      /* FAMILY_FLAT */
  uint32_t directories;       /* FAMILY_NESTED; 0: two */
  struct object_work objects; /* FAMILY_OBJECTS */
  size_t clients, operations;
  double unknown;
  unsigned shapes;
  enum defect defect;
};

/* What a case is, for people: lines without a last newline. */
extern const char history_case_help[];

/* ERR_BAD_INPUT says what is wrong with the text and what could stand there. */
int history_case_parse(const char *text, struct history_case *item, struct error *error);
/* As it is written; returns `out`. */
const char *history_case_name(const struct history_case *item, char out[HISTORY_CASE_NAME_SIZE]);

/* The same seed makes the same history. Without a violation it is valid; with one it may be valid too, when
 * that happened to do no harm. The caller frees it. */
struct history *history_case_make(const struct history_case *item, uint64_t seed);

/* ---- Targets ---- */

#define QUICK_SECONDS 1.

/* What a case must reach; 0: nothing. */
struct checker_target {
  const char *item; /* a case */
  double seconds;   /* of deciding, the median */
  uint64_t bytes;
  double minimise_seconds;
  size_t counterexample; /* operations at most */
  /* Of a case that is measured on several histories: */
  size_t seeds;
  double quick_share; /* that is decided within QUICK_SECONDS */
  double slowest_seconds;
};

struct checker_suite {
  const char *name;
  const struct checker_target *targets;
  size_t count;
};

/* "usual" or "hard"; ERR_BAD_INPUT for another name. */
int checker_suite_find(const char *name, const struct checker_suite **suite, struct error *error);
/* Of the case with this name, in any suite; NULL: it has none. */
const struct checker_target *checker_target_find(const char *name);

/* ---- Measuring ---- */

/* Medians of several runs on one history. */
struct checker_figures {
  uint64_t seed;              /* that made the history of a case */
  size_t operations, unknown; /* of the history */
  enum verdict verdict;       /* the worst: unknown when one run of them was */
  bool wrong;                 /* the verdict is not what the history is, or its certificate does not hold */
  double seconds, least, most;
  double processor_seconds; /* of all threads */
  uint64_t peak_bytes, states;
  double minimise_seconds;
  size_t counterexample; /* operations, 0: none */
  bool compared;         /* the rest is filled */
  struct reference_result reference;
};

/* One case on several histories. Times are those of the slowest and of the median history, the undecided
 * included. */
struct checker_sweep {
  size_t histories, decided, right;
  size_t quick; /* decided within QUICK_SECONDS */
  double seconds, processor_seconds;
  struct checker_figures slowest;
  uint64_t peak_bytes;
};

struct checker_bench {
  size_t runs;
  uint64_t seed;
  unsigned threads; /* of the checker */
  bool minimise;    /* measure how a counterexample is found too */
  int64_t time_budget_ns;
  int64_t reference_time_ns; /* 0: do not compare; objects never are */
  uint64_t reference_memory;
};

/* What targets are held against: the time by the clock, or by the processor where that is less, as it is on a
 * machine that has other work. */
double checker_own_seconds(double seconds, double processor_seconds);

/* Checks a history `runs` times, and with the reference. Errors are those of check_history(). */
int checker_bench_history(const struct history *history, const struct checker_bench *bench,
                          struct checker_figures *figures, struct error *error);

/* The same on a history of the case. A violation may happen to do no harm: then the next seeds are tried, and
 * ERR_NOT_FOUND when none does. */
int checker_bench_run(const struct history_case *item, const struct checker_bench *bench,
                      struct checker_figures *figures, struct error *error);

/* The same on `count` > 0 different histories, from the seed of `bench` on. `each` is told their figures. */
int checker_bench_sweep(const struct history_case *item, const struct checker_bench *bench, size_t count,
                        void (*each)(const char *name, const struct checker_figures *figures),
                        struct checker_sweep *sweep, struct error *error);

bool checker_target_is_met(const struct checker_target *target, const struct checker_figures *figures);
bool checker_target_is_met_by_all(const struct checker_target *target, const struct checker_sweep *sweep);

#endif
