/* repeat.h: the parts of a page that show how to repeat a run: its faults and its commands. */
#ifndef ASSAY_HARNESS_REPORT_REPEAT_H
#define ASSAY_HARNESS_REPORT_REPEAT_H

#include <jansson.h>

#include "base/base.h"

/* Appends a table with the first faults of a recorded or shrunk schedule. */
void repeat_append_faults(struct bytes *page, const json_t *schedule);

/* Appends the commands that replay the run in the directory `run`. */
void repeat_append_replays(struct bytes *page, const char *run);

/* Appends the section with those commands, and the one that draws the faults again. `test` is its test.json.
 */
void repeat_append_commands(struct bytes *page, const char *run, const json_t *test);

#endif
