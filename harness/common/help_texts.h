/* help_texts.h: the examples, main flags and groups of flags that introduce the main commands.
 */
#ifndef ASSAY_HARNESS_COMMON_HELP_TEXTS_H
#define ASSAY_HARNESS_COMMON_HELP_TEXTS_H

#include "base/flags.h"

extern const struct flag_example run_examples[], check_examples[], explain_examples[], export_examples[],
    report_examples[], logs_examples[], enter_examples[], replay_examples[], shrink_examples[],
    judge_examples[], pack_examples[], prune_examples[], serve_examples[], doctor_examples[], sim_examples[],
    system_new_examples[], system_try_examples[];
extern const struct main_flag run_main_flags[], check_main_flags[];
extern const struct flag_group run_flag_groups[], check_flag_groups[];

#endif
