#include "harness/report/pack/pack_readme.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "harness/common/document.h"
#include "harness/report/pack/pack_report.h"

const struct run_file run_files[] = {
    {"report.html", "a summary of the whole run: start here"},
    {"result.json", "the verdict and all counters"},
    {"test.json", "parameters, seed, versions, the machine and its name, the command line"},
    {"history.jsonl",
     "all operations and faults in time order; to check it again: assay check history.jsonl"},
    {"history.jsonl.zst",
     "all operations and faults in time order (zstd -dc prints it); to check it again: assay "
     "check ."},
    {"parts", "the unmerged history of each process: assay check parts/client-0.jsonl"},
    {"certificate", "a linearization of the history: assay-verify history.jsonl certificate"},
    {"counterexample.jsonl", "a minimal invalid history: assay check counterexample.jsonl"},
    {"schedule.json", "the faults that were actually injected, with their times"},
    {"schedule-shrunk.json", "the few faults that assay shrink --schedule found to be enough"},
    {"recurrence.json", "how often the violation recurred under each schedule"},
    {"system", "the system's description, and the client and scripts that it mentions"},
    {"events.jsonl", "the events that the runner, the nemesis and the clients logged"},
    {"evidence.json", "how the run ended; to apply all checks again: assay judge ."},
    {"logs",
     "standard error of the nemesis and the clients; stacks-….txt: where processes hung; dump-….json: data of replicas"},
    {"nodes",
     "a directory for each master and worker: its log, and core dumps (packed only with --with-cores)"},
    {"diagnostics.txt",
     "which cores, stack traces and kernel messages were saved, and why the others are missing"},
    {"kernel.log", "the kernel's messages during the run"},
    {"traffic.pcap", "the packets between the nodes, and between clients and nodes"},
};

static void append_versions(struct bytes *page, const json_t *test) {
  const char *name;
  json_t *version;
  bool first = true;
  json_object_foreach(json_object_get(test, "versions"), name, version) {
    bytes_append_format(page, "%s%s %s", first ? "Versions  " : ", ", shown(name),
                        json_is_string(version) ? shown(json_string_value(version)) : "?");
    first = false;
  }
  const json_t *machine = json_object_get(test, "machine");
  bytes_append_format(page, "%sLinux %s on %s, %lld processors\n", first ? "Versions  " : ", ",
                      shown(document_string(machine, "kernel", "?")),
                      shown(document_string(machine, "architecture", "?")),
                      (long long)document_integer(machine, "processors", 0));
}

/* A pack leaves symbolic links out, so its README must not quote their targets. */
static bool is_packed(const char *run, const char *name) {
  char *path = path_join(run, name);
  struct stat info;
  const bool packed = lstat(path, &info) == 0 && (S_ISREG(info.st_mode) || S_ISDIR(info.st_mode));
  free(path);
  return packed;
}

json_t *pack_document(const char *run, const char *name) {
  return is_packed(run, name) ? document_read_in(run, name, NULL) : NULL;
}

static void append_files(struct bytes *page, const char *run) {
  for (size_t i = 0; i < ARRAY_SIZE(run_files); i++)
    if (is_packed(run, run_files[i].name))
      bytes_append_format(page, "%-21s %s\n", run_files[i].name, run_files[i].what);
}

void pack_readme(const char *run, bool with_data, struct bytes *page) {
  json_t *test = pack_document(run, "test.json"), *result = pack_document(run, "result.json");
  const char *command = document_string(test, "command", NULL);
  bytes_append_format(page, "A run of Assay, packed by `assay pack`.\n\n");
  bytes_append_format(page, "Result    %s\n",
                      shown_lines(document_string(result, "sentence", "none: the run did not produce one")));
  bytes_append_format(page, "Began     %s\n", shown(document_string(test, "began", "at an unknown time")));
  append_versions(page, test);
  bytes_append_format(page, "Again     %s\n\n", command ? shown(command) : "(the command is unknown)");
  if (result)
    bytes_append_format(page, "%-21s a summary to paste into an issue tracker\n", PACK_REPORT);
  append_files(page, run);
  bytes_append_format(
      page, "\n%s\n",
      with_data ? "nodes/*/data contains the nodes' data, if the run kept it."
                : "The nodes' data (nodes/*/data) is not included: assay pack --with-data includes it.");
  json_decref(test);
  json_decref(result);
}
