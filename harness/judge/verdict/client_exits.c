/* client_exits.c: finds a client that died on a response, although no fault can explain that. The response is
 * then not in the history, and may be the one that shows a defect. */
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/internal.h"

/* Returns the time from which a disturbance that began by `time_ns` no longer breaks connections. */
static int64_t fault_free_since_ns(const struct run_evidence *evidence, int64_t time_ns) {
  const struct timeline *timeline = evidence->timeline;
  const int64_t grace_ns = system_scale_ns(evidence->settings->cluster.system, CRASH_AFTER_HEAL_NS);
  int64_t ended_ns = 0;
  /* A fault or a crash is recorded after it has reached the clients. */
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const int64_t began_by_ns = document_integer(fault->event, "install_began_ns", fault->installed_ns);
    const bool has_begun =
        timeline_fault_was_on(fault, 0, time_ns) || (!fault->skipped && began_by_ns <= time_ns);
    if (has_begun && (fault->healed_ns ?: time_ns) > ended_ns)
      ended_ns = fault->healed_ns ?: time_ns;
  }
  for (size_t i = 0; i < json_array_size(timeline->notices); i++) {
    const json_t *notice = json_array_get(timeline->notices, i);
    const int64_t crash_ns = document_integer(notice, "time_ns", 0);
    if (document_boolean(notice, "crash", false) && crash_ns <= time_ns + grace_ns && crash_ns > ended_ns)
      ended_ns = crash_ns;
  }
  return ended_ns != 0 ? ended_ns + grace_ns : 0;
}

/* The manual lets a client exit if it loses its connection, or cannot make one. */
static bool is_unexplained(const struct run_evidence *evidence, const json_t *exit) {
  const int64_t time_ns = document_integer(exit, "time_ns", 0),
                fault_free_ns = fault_free_since_ns(evidence, time_ns);
  const int32_t node = node_number_of(document_string(exit, "node", ""));
  const int64_t connected_ns = document_integer(exit, "connected_ns", 0);
  /* A server may close the connections that were idle before the final read. */
  const int64_t read_ns = final_read_first_ns(&evidence->timeline->final_read);
  if (connected_ns < read_ns && time_ns >= read_ns)
    return false;
  return time_ns > evidence->timeline->load_began_ns && connected_ns >= fault_free_ns &&
         node_served_between(evidence->history, node, fault_free_ns, document_integer(exit, "sent_ns", 0));
}

bool judge_client_exits(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *exit;
  size_t i;
  json_array_foreach(evidence->timeline->client_exits, i, exit) {
    if (!is_unexplained(evidence, exit))
      continue;
    const bool is_allowed = strict_allows(&evidence->settings->strict, "client-exits");
    const int64_t at_ns = document_integer(exit, "time_ns", 0) - evidence->timeline->load_began_ns;
    const char *line = document_string(exit, "line", "");
    struct entry *entry = is_allowed ? add_caveat(judgement, "client exits", "The")
                                     : add_doubt(judgement, CLASS_CLIENT_EXIT, "Unknown: the");
    entry->warning = warning_find("client-exits");
    entry_append(entry, " client of %s died on a request (%s) at %.3f s, while no fault was active",
                 document_string(exit, "node", "?"), document_string(exit, "reason", "?"),
                 (double)at_ns / 1e9);
    entry_append(entry, *line ? ", with \"%s\"." : ".", shown(line));
    entry_say(
        entry,
        "The response is lost, and may have been wrong: let the client pass it on, or answer \"info\".");
    if (model_is_chosen(evidence->settings->cluster.system->model))
      entry_say(entry, "It may also have died while it chose a call.");
    entry_say(entry, "See %s/logs/%s.log.", evidence->run, document_string(exit, "client", "?"));
    break;
  }
  return false;
}
