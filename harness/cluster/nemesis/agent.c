/* agent.c: `assay agent`, which runs on each node's host when the ssh provider spreads a cluster over several
 * hosts. */
#include "base/base.h"
#include "harness/common/commands.h"
#include "nemesis/nemesis.h"

struct agent_settings {
  const char *pack, *remove;
};

static int run(void *context, struct error *error) {
  const struct agent_settings *settings = context;
  log_open("agent", LOG_LEVEL_INFO);
  if (settings->pack && settings->remove)
    return error_set(error, ERR_BAD_INPUT, "--pack cannot be combined with --remove");
  if (settings->pack || settings->remove)
    return agent_collect(settings->pack ? settings->pack : settings->remove, settings->remove != NULL);
  return agent_run();
}

int agent_command(int argc, char **argv) {
  struct agent_settings s = {0};
  const struct flag flags[] = {
      {"pack", FLAG_STRING, &s.pack, "DIR",
       "write the files that the last cluster left in DIR to standard output as a tar archive", 0, 0},
      {"remove", FLAG_STRING, &s.remove, "DIR", "remove the files that the last cluster left in DIR", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay agent",
          .summary =
              "Runs one node on this host and injects and heals its faults, following commands on standard input.\n"
              "It undoes everything at the end of the input. --provider ssh starts it; it must "
              "run as root.",
          FLAGS(flags),
          .run = run,
          .context = &s},
      argc, argv);
}
