#include <stdio.h>
#include <string.h>

#include "base/base.h"
#include "base/manual/help.h"
#include "base/manual/manual.h"
#include "harness/common/commands.h"

#define SUMMARY_COLUMN 16

static void print_commands(FILE *out, const char *program, const char *summary,
                           const struct command *commands, size_t count) {
  fprintf(out, "usage: %s COMMAND [flags]\n\n", program);
  help_print_text(out, summary);
  for (size_t i = 0; i < count; i++) {
    if (commands[i].group)
      fprintf(out, "\ncommands %s:\n", commands[i].group);
    else if (i == 0)
      fprintf(out, "\ncommands:\n");
    if (commands[i].summary)
      help_print_row(out, commands[i].name, SUMMARY_COLUMN, commands[i].summary);
  }
  fprintf(out, "\n%s COMMAND --help shows the flags of a command.\n", program);
}

static int unknown_command(const char *program, const struct command *commands, size_t count,
                           const char *name) {
  struct name_guess guess = {.given = name};
  for (size_t i = 0; i < count; i++)
    if (commands[i].summary)
      name_guess_try(&guess, commands[i].name);
  if (guess.nearest)
    fprintf(stderr, "%s: unknown command '%s'; did you mean '%s %s'? (%s --help lists all)\n", program,
            shown(name), program, guess.nearest, program);
  else
    fprintf(stderr, "%s: unknown command '%s'; %s --help lists all\n", program, shown(name), program);
  return EXIT_USAGE;
}

static const struct command *find_command(const struct command *commands, size_t count, const char *name) {
  for (size_t i = 0; i < count; i++)
    if (strcmp(commands[i].name, name) == 0)
      return &commands[i];
  return NULL;
}

int command_dispatch(const char *program, const char *summary, const struct command *commands, size_t count,
                     int argc, char **argv) {
  if (argc < 2) {
    print_commands(stderr, program, summary, commands, count);
    return EXIT_USAGE;
  }
  const char *name = argv[1];
  if (flag_is_help(name) || strcmp(name, "help") == 0) {
    if (argc < 3) {
      print_commands(stdout, program, summary, commands, count);
      return 0;
    }
    const struct command *about = find_command(commands, count, argv[2]);
    if (!about)
      return unknown_command(program, commands, count, argv[2]);
    char help[] = "--help";
    char *arguments[] = {argv[2], help, NULL};
    return about->run(2, arguments);
  }
  const struct command *command = find_command(commands, count, name);
  if (!command)
    return unknown_command(program, commands, count, name);
  return command->run(argc - 1, argv + 1);
}

/* Returns true if `count` arguments match a usage pattern such as "PATH VALUE" or "[NUMBER]". */
static bool fits(const char *positional, int count) {
  int least = 0, most = 0;
  for (const char *word = positional; word; word = strchr(word, ' ')) {
    word += *word == ' ';
    least += *word != '[';
    most++;
  }
  return count >= least && count <= most;
}

int command_run(const struct command_frame *command, int argc, char **argv) {
  const struct flag_set set = {.program = command->program,
                               .summary = command->summary,
                               .positional = command->positional,
                               .examples = command->examples,
                               .flags = command->flags,
                               .count = command->flag_count};
  struct error error = {0};
  int count, code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  const bool enough = fits(command->positional, count);
  for (int i = 0; enough && i < count; i++)
    *command->values[i] = argv[1 + i];
  if (enough)
    code = command->run(command->context, &error);
  else if (command->usage_error)
    code = error_set(&error, ERR_BAD_INPUT, "%s", command->usage_error);
  else
    code = error_set(&error, ERR_BAD_INPUT, "expected %s, but got %d argument%s", command->positional, count,
                     count == 1 ? "" : "s");
  if (code >= 0)
    return code;
  manual_print_error(command->program, error.message);
  return code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
}
