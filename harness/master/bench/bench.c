/* bench.c: dispatches the subcommands of `assay bench`. */
#include "harness/master/bench/bench.h"
#include "harness/common/commands.h"

int bench_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"master", "measure the throughput and latency of a new cluster, and compare with etcd and ZooKeeper",
       bench_master_command},
      {"checker", "time the checker on simulated histories, and compare with the usual search algorithm",
       bench_checker_command},
      {"scale", "run one step of a many-files benchmark on a running cluster", bench_scale_command},
  };
  return command_dispatch("assay bench", "Runs benchmarks.", commands, sizeof commands / sizeof commands[0],
                          argc, argv);
}
