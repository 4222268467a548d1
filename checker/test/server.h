/* server.h: the server that simulated clients ask: correct, or wrong in one known way.
 *
 * It keeps a file system, as assay-verify's specification, or objects (checker/bench/objects.h). A defect
 * strikes once, when six tenths of the operations have been invoked, at the first operation that suits it. */
#ifndef ASSAY_CHECKER_TEST_SERVER_H
#define ASSAY_CHECKER_TEST_SERVER_H

#include "checker/test/simulator.h"

struct simulated_server;

/* Both must outlive it. `watched`: clients are going to look at what the defect touches, and creates may be
 * lost too; else it shows by chance alone, and stale answers are only just stale. */
struct simulated_server *simulated_server_new(const struct history_simulation *simulation,
                                              struct history *history, bool watched);
void simulated_server_free(struct simulated_server *server);

/* The operation at `position` of the history takes effect. `client` asked it; NO_CLIENT when nobody waits for
 * the answer, which keeps the defect away. `answer` is freed with simulated_answer_free(). */
#define NO_CLIENT SIZE_MAX
void simulated_server_execute(struct simulated_server *server, size_t position, size_t client,
                              struct answer *answer);

void simulated_answer_free(struct answer *answer);

/* To be called after every step of a client: it is the clock of what the defect does later. */
void simulated_server_tick(struct simulated_server *server);

/* True when the next operation should be `asked`, a look at what the defect touched. */
bool simulated_server_draw_look(struct simulated_server *server, struct random *random,
                                struct arguments *asked);

/* What a client records of an operation that timed out (OUTCOME_INFO) or was refused (OUTCOME_FAIL). */
struct answer simulated_no_answer(const struct arguments *asked, enum outcome outcome);

#endif
