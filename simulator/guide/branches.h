/* branches.h: the branches that were taken in code compiled with -fsanitize-coverage=trace-pc (the preset
 * `branches`). In any other build there are none. For one thread. */
#ifndef ASSAY_SIMULATOR_GUIDE_BRANCHES_H
#define ASSAY_SIMULATOR_GUIDE_BRANCHES_H

#include <stdbool.h>
#include <stdint.h>

/* None has been taken yet. */
void branches_forget(void);

/* The next one that was taken for the first time since then; false when all are told. */
bool branches_next(uint32_t *branch);

/* What follows is no branch from what came before. */
void branches_break(void);

#endif
