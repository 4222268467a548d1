/* compiler.h: what the files share that make touches. compile.c goes through the steps, succeed.c knows what
 * an action that succeeded has found and done, fail.c what one that failed has found, blocks.c both of
 * blocks. */
#ifndef ASSAY_CHECKER_LOCAL_COMPILER_H
#define ASSAY_CHECKER_LOCAL_COMPILER_H

#include "checker/common/groups.h"
#include "checker/local/compile.h"

/* What is known of a cell while the steps are gone through in the order of their invocations. */
struct cell_note {
  uint32_t listed; /* the latest step that listed it, one more */
  uint32_t empty;  /* event behind which nothing stands there any more, one more; 0: none is known */
};

struct compiler {
  const struct problem *problem;
  struct all_touches *touches;
  struct path_cells cells;
  struct cell_note *notes;
  struct groups renames; /* by path: the steps that may move it; only when there are blocks */
  bool versions, sizes;  /* of directories: somebody looks at them */
  uint32_t step;         /* under way */
  /* What is added happens only if the touch `source` found one of `when`; STANDS_WHATEVER: in any case. */
  uint32_t source;
  uint8_t when;
};

#define NOTHING ((struct cell_content){.standing = STANDS_NOTHING})

static inline const struct path_cell *cell_at(const struct compiler *compiler, uint32_t cell) {
  return &compiler->cells.cells[cell];
}

static inline const struct step *step_under_way(const struct compiler *compiler) {
  return &compiler->problem->steps[compiler->step];
}

/* The touch that was added last. */
static inline uint32_t compiler_latest(const struct compiler *compiler) {
  return compiler->touches->count - 1;
}

static inline void compiler_only_if(struct compiler *compiler, uint32_t source, uint8_t when) {
  compiler->source = source;
  compiler->when = when;
}

/* ---- compile.c. Pointers hold until the next touch is added ---- */

/* One that wants one of these, of enum cell_standing, and does nothing. */
struct touch *compiler_add(struct compiler *compiler, uint32_t cell, uint8_t wants);
/* The same with an effect, which may need what `source` found; NONE: it does not. */
struct touch *compiler_write(struct compiler *compiler, uint32_t cell, uint8_t wants,
                             enum touch_effect effect, uint32_t source);
/* The same that also wants the creator and version that were answered. */
struct touch *compiler_look(struct compiler *compiler, uint32_t cell, uint8_t wants,
                            const struct expectation *expected);
/* The same that wants anything in one field but what `given` will have. */
struct touch *compiler_differ(struct compiler *compiler, uint32_t cell, uint8_t wants, enum field field);
/* No state gives that answer. */
void compiler_never(struct compiler *compiler);

/* ---- One action ---- */

void compile_success(struct compiler *compiler, const struct action *action);
/* In one of so many ways in which it may have come to that error, from 0. */
void compile_failure(struct compiler *compiler, const struct action *action,
                     const struct expectation *expected, uint32_t way);
uint32_t failure_ways(const struct compiler *compiler, const struct action *action, enum answer_code code);

/* Fills `renames`. */
void blocks_prepare(struct compiler *compiler);
void compile_add_block(struct compiler *compiler, const struct action *action);
void compile_blocks(struct compiler *compiler, const struct action *action);
void compile_commit_block(struct compiler *compiler, const struct action *action, enum answer_code code);

#endif
