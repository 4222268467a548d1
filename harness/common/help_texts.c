#include "harness/common/help_texts.h"

const struct flag_example run_examples[] = {
    {"assay run --system etcd", "a shipped system under faults"},
    {"assay run --system ./my-db --for 10m", "search your system for bugs"},
    {"assay run --s3 http://127.0.0.1:9000/bucket", "a running S3 store"},
    {"assay run --dir /mnt/a --dir /mnt/b", "two mounts of one file system"},
    {"assay run --system postgresql", "the isolation of transactions"},
    {0},
};

const struct flag_example check_examples[] = {
    {"assay check history.edn", "detect format and model"},
    {"assay check calls.csv --model queue", "name the model"},
    {"assay check txns.edn --consistency serializable", "check transactions"},
    {"assay check latest --all", "anomalies of the last run"},
    {0},
};

const struct flag_example explain_examples[] = {
    {"assay explain latest", "the last run, with its faults"},
    {"assay explain history.edn", "a history of another tool"},
    {0},
};

const struct flag_example export_examples[] = {
    {"assay export latest --output history.edn", "for Jepsen or Knossos"},
    {0},
};

const struct flag_example report_examples[] = {
    {"assay report history.edn --output history.html", "draw any history"},
    {"assay report store/search-etcd.json", "write the page of a search"},
    {0},
};

const struct flag_example replay_examples[] = {
    {"assay replay latest --tries 5", "how often does the violation recur?"},
    {"assay replay latest --hold", "keep the cluster at the violation"},
    {"assay replay latest --confirm", "is it fixed?"},
    {0},
};

const struct flag_example enter_examples[] = {
    {"assay enter latest n2", "open a shell, and run gdb -p $PID"},
    {"assay enter latest n2 --client", "type requests"},
    {0},
};

const struct flag_example logs_examples[] = {
    {"assay logs latest", "around the violation"},
    {"assay logs latest --from 7s --to 9s", "every line of that time"},
    {0},
};

const struct flag_example judge_examples[] = {
    {"assay judge latest --time-budget 10m", "decide an unknown run"},
    {0},
};

const struct flag_example shrink_examples[] = {
    {"assay shrink history.edn", "keep the fewest operations"},
    {"assay shrink latest --schedule", "keep the fewest faults"},
    {0},
};

const struct flag_example pack_examples[] = {
    {"assay pack latest --output bug.tar.gz", "one file to attach"},
    {0},
};

const struct flag_example prune_examples[] = {
    {"assay prune --verdict valid --older 7d", "remove old passing runs"},
    {"assay prune --keep 20 --dry-run", "show what would be removed"},
    {0},
};

const struct flag_example serve_examples[] = {
    {"assay serve --listen 9090", "at http://127.0.0.1:9090"},
    {0},
};

const struct flag_example doctor_examples[] = {
    {"assay doctor", "all faults"},
    {"assay doctor --system etcd disk clock", "two families, for one system"},
    {0},
};

const struct flag_example sim_examples[] = {
    {"assay sim --seeds 1..1000", "a thousand simulated clusters"},
    {"assay sim --seed 7 --trace", "every step of one"},
    {0},
};

const struct flag_example system_new_examples[] = {
    {"assay system new my-db", "a store of registers"},
    {"assay system new my-db --model list-append", "a database with transactions"},
    {"assay system new my-api --model custom", "a service with its own API"},
    {"assay system new my-db --compose compose.yaml", "the cluster of a Compose file"},
    {0},
};

const struct flag_example system_try_examples[] = {
    {"assay system try ./my-db", "before the first run"},
    {0},
};

const struct main_flag run_main_flags[] = {
    {"system", "a folder, or a name from assay system list (default: the reference master)"},
    {"time", "duration of one run (default 30s)"},
    {"for", "search with many runs, and shrink the violations"},
    {"nemesis", "names from assay nemesis list, or none"},
    {"consistency", "the guarantee to check, if not the system's own"},
    {"seed", "seed for the load and the faults (default: random)"},
    {"stop-at-first", "stop at the first violation"},
    {"json", "print the result as JSON"},
    {"junit", "also write it as JUnit XML"},
    {0},
};

const struct main_flag check_main_flags[] = {
    {"model", "register, key-value, set, queue, list-append, …"},
    {"consistency", "linearizable, sequential, snapshot-isolation, …"},
    {"initial", "the value of each object before the first write"},
    {"strict", "exit with 2 if a part of the results was not checked"},
    {"all", "list each kind of anomaly, not only the first"},
    {"counterexample", "if invalid, write the few operations that show it"},
    {"time-budget", "give up after this time (default 60s)"},
    {"json", "print the result as JSON"},
    {"junit", "also write it as JUnit XML"},
    {0},
};

const struct flag_group run_flag_groups[] = {
    {"the system under test", "system s3 dir nodes old"},
    {"a search", "for known jobs shard continue"},
    {"the load",
     "time seed seeds clients client-processes rate workload leave-out operations-per-set request-timeout"},
    {"faults",
     "nemesis schedule rounds inject heal fault-interval fault-duration fault-every follow-up until-failover hold-isolated speed lead last-stop"},
    {"the verdict",
     "consistency settle final live-within crashes floor require strict allow availability availability-response availability-transfer "
     "availability-errors online stop-at-first time-budget memory-budget"},
    {"the machines that run the nodes",
     "provider link host ssh ssh-config agent remote-directory clocks vagrant-directory"},
    {"the reference master only", "workers reads tls cache-size journal fence session-policy session-timeout "
                                  "master old-master master-flag bug"},
    {0},
};

const struct flag_group check_flag_groups[] = {
    {"the verdict", "model consistency initial strict allow all model-command model-timeout check-command"},
    {"reading a file",
     "store format keys returns empty error member function missing-is-null time-unit merge-by-time"},
    {"time and memory", "time-budget weaker-budget memory-budget threads engine ignore-hints"},
    {0},
};
