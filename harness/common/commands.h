/* commands.h: the subcommands of `assay`. Each has one entry function and its own file.
 *
 * Each function takes its own name as argv[0] and returns an exit code (base/error.h). */
#ifndef ASSAY_HARNESS_COMMON_COMMANDS_H
#define ASSAY_HARNESS_COMMON_COMMANDS_H

#include <stddef.h>

#include "base/base.h"

int run_command(int argc, char **argv);
int check_command(int argc, char **argv);
int explain_command(int argc, char **argv);
int export_command(int argc, char **argv);
int replay_command(int argc, char **argv);
int enter_command(int argc, char **argv);
int logs_command(int argc, char **argv);
int shrink_command(int argc, char **argv);
int merge_command(int argc, char **argv);
int judge_command(int argc, char **argv);
int list_command(int argc, char **argv);
int prune_command(int argc, char **argv);
int compress_command(int argc, char **argv);
int report_command(int argc, char **argv);
int mask_command(int argc, char **argv);
int pack_command(int argc, char **argv);
int serve_command(int argc, char **argv);
int cluster_command(int argc, char **argv);
int fs_command(int argc, char **argv);
int admin_command(int argc, char **argv);
int nemesis_command(int argc, char **argv);
/* Runs the subcommands of `assay nemesis` that list faults, or that inject or heal them by hand. */
int nemesis_by_hand_command(int argc, char **argv);
int doctor_command(int argc, char **argv);
int client_command(int argc, char **argv);
int data_client_command(int argc, char **argv);
int follow_command(int argc, char **argv);
int agent_command(int argc, char **argv);
int bench_command(int argc, char **argv);
int sim_command(int argc, char **argv);
int compare_command(int argc, char **argv);
int system_command(int argc, char **argv);
int bugs_command(int argc, char **argv);
int values_command(int argc, char **argv);

/* Dispatches a command that has subcommands, such as "cluster up": looks up argv[1] in `commands` and calls
 * its function with argv + 1. Prints the list of subcommands if there is no argument or it is --help, and
 * suggests the closest name for an unknown one. */
struct command {
  const char *name;
  const char *summary; /* one line for --help; NULL hides the command */
  int (*run)(int argc, char **argv);
  const char *group; /* If not NULL, this command begins the section "commands GROUP:". */
};
int command_dispatch(const char *program, const char *summary, const struct command *commands, size_t count,
                     int argc, char **argv);

/* Describes a command to command_run(), which parses the command line, calls `run`, prints any error that it
 * returns, and chooses the exit code. */
struct command_frame {
  const char *program;     /* name used in messages, such as "assay fs set" */
  const char *summary;     /* description for --help */
  const char *positional;  /* positional arguments, such as "PATH VALUE" or "[NUMBER]"; NULL if none */
  const char **values[2];  /* receive the positional arguments in order; one in brackets is optional */
  const char *usage_error; /* error message for a wrong number of arguments; NULL for a generic one */
  const struct flag *flags;
  size_t flag_count;
  const struct flag_example *examples;
  /* Returns an exit code, or a negative status with a message in `error`. ERR_BAD_INPUT becomes EXIT_USAGE,
   * and any other error becomes EXIT_HARNESS. */
  int (*run)(void *context, struct error *error);
  void *context;
};
#define FLAGS(list) .flags = (list), .flag_count = ARRAY_SIZE(list)
int command_run(const struct command_frame *command, int argc, char **argv);

/* Entries for flag tables that many commands share. `to` points to the variable that the flag sets. */
#define FLAG(...) ((struct flag){__VA_ARGS__})
#define JSON_FLAG(to) FLAG("json", FLAG_BOOL, to, NULL, "print the result as one JSON object", 0, 0)
#define RUNS_FLAG(to)                                                                                        \
  FLAG("store", FLAG_STRING, to, "DIR", "directory that holds the runs (default store)", 0, 0)
#define STORE_FLAG(to)                                                                                       \
  FLAG("store", FLAG_STRING, to, "DIR",                                                                      \
       "store directory that was given to assay cluster up (default store)", 0, 0)

#endif
