#include "checker/logs/test/sample.h"

#define PROCESSES 3

struct server {
  struct random *random;
  struct sample *sample;
  struct pair entries[SAMPLE_ENTRIES]; /* Of all logs, in the order of their offsets */
  int count, ends[SAMPLE_KEYS], committed[SAMPLE_KEYS];
  int first[SAMPLE_KEYS]; /* The offsets before it are trimmed. */
  struct {
    int open; /* Its call plus 1, or 0 */
    bool has_effect, is_subscribed;
    unsigned keys;
    int next[SAMPLE_KEYS];
  } clients[PROCESSES];
  int events;
};

static int below(struct random *random, int bound) {
  return (int)random_below(random, (uint64_t)bound);
}

static void trim(struct server *server, int key, int first) {
  first = first < server->ends[key] ? first : server->ends[key];
  server->first[key] = first > server->first[key] ? first : server->first[key];
}

static void apply_retention(struct server *server, int key) {
  const struct retention *retention = &server->sample->retention;
  if (retention->is_any && below(server->random, 2) == 0)
    trim(server, key, server->ends[key] - below(server->random, 3));
  uint32_t newer = 0;
  for (int i = server->count; retention->kept > 0 && i-- > 0;)
    if ((retention->is_shared || server->entries[i].key == key) && newer++ >= retention->kept)
      trim(server, server->entries[i].key, server->entries[i].offset + 1);
}

static int store(struct server *server, struct pair entry) {
  entry.offset = server->ends[entry.key] + (below(server->random, 4) == 0);
  server->ends[entry.key] = entry.offset + 1;
  server->entries[server->count++] = entry;
  apply_retention(server, entry.key);
  return entry.offset;
}

/* Returns the offset at which the next poll begins. Only a final poll returns all entries. */
static int fetch(struct server *server, struct sample_call *poll, int key, int from, bool is_whole) {
  if (from < server->first[key])
    return poll->first[key] = server->first[key];
  if (server->sample->redelivers && !is_whole && below(server->random, 4) == 0)
    from = server->first[key];
  int left = is_whole ? SAMPLE_ENTRIES : below(server->random, 4);
  for (const struct pair *at = server->entries; at < server->entries + server->count; at++)
    if (at->key == key && at->offset >= from && left-- > 0) {
      poll->entries[poll->count++] = *at;
      from = at->offset + 1;
    }
  return from;
}

/* A failed poll commits nothing, and its consumer may or may not go back. */
static void consume(struct server *server, struct sample_call *poll, bool is_whole) {
  __typeof__(&server->clients[0]) client = &server->clients[poll->process];
  for (int key = 0; key < SAMPLE_KEYS; key++) {
    if (!(client->keys >> key & 1))
      continue;
    if (client->is_subscribed && below(server->random, 3) == 0)
      client->next[key] = server->committed[key];
    const int next = fetch(server, poll, key, client->next[key], is_whole);
    if (poll->outcome != OUTCOME_FAIL || below(server->random, 2) == 0)
      client->next[key] = next;
    if (poll->outcome != OUTCOME_FAIL && next > server->committed[key])
      server->committed[key] = next;
  }
}

static void execute(struct server *server, struct sample_call *call, bool is_whole) {
  __typeof__(&server->clients[0]) client = &server->clients[call->process];
  client->has_effect = true;
  if (!(call->function == POLL && call->has_partial) &&
      (call->outcome == OUTCOME_FAIL || (call->outcome == OUTCOME_INFO && below(server->random, 2) == 0)))
    return;
  if (call->function <= DELETE) {
    if (server->sample->redelivers && below(server->random, 4) == 0)
      store(server, call->own);
    call->own.offset = store(server, call->own);
  } else if (call->function == TRIM) {
    for (int key = 0; key < SAMPLE_KEYS; key++)
      if (key == call->own.key || server->sample->retention.is_shared)
        trim(server, key, call->own.offset);
  } else if (call->function == POLL && !server->sample->has_steps) {
    fetch(server, call, call->own.key, call->own.offset, is_whole);
  } else if (call->function == POLL) {
    consume(server, call, is_whole);
  } else {
    for (int key = 0; key < SAMPLE_KEYS; key++)
      if (call->is_final || !(client->keys >> key & 1))
        client->next[key] = call->is_final ? 0 : server->committed[key];
    client->keys = call->keys;
    client->is_subscribed = call->function == SUBSCRIBE;
  }
}

/* Takes the next of the three steps of a call: its invocation, its effect or its completion. */
static void step(struct server *server, struct sample_call call, bool is_whole) {
  __typeof__(&server->clients[0]) client = &server->clients[call.process];
  if (client->open == 0) {
    call.invoked = server->events++;
    server->sample->calls[server->sample->count++] = call;
    client->open = server->sample->count;
    client->has_effect = false;
  } else if (!client->has_effect) {
    execute(server, &server->sample->calls[client->open - 1], is_whole);
  } else {
    server->sample->calls[client->open - 1].completed = server->events++;
    client->open = 0;
  }
}

static struct sample_call draw_call(struct server *server) {
  static const enum outcome outcomes[8] = {OUTCOME_FAIL, OUTCOME_INFO, OUTCOME_OK, OUTCOME_OK,
                                           OUTCOME_OK,   OUTCOME_OK,   OUTCOME_OK, OUTCOME_OK};
  struct random *random = server->random;
  struct sample_call call = {below(random, 2) ? APPEND : POLL, outcomes[below(random, 8)],
                             below(random, PROCESSES)};
  call.own.key = below(random, SAMPLE_KEYS);
  call.own.offset = below(random, server->ends[call.own.key] + 1) + (call.function == APPEND ? 3 : 0);
  call.own.value = 100 + server->sample->count;
  call.has_partial = below(random, 2);
  if (server->sample->retention.is_requested && below(random, 6) == 0) {
    call.function = TRIM;
    call.own.offset = server->ends[call.own.key] - below(random, 3);
  } else if (call.function == APPEND && !server->sample->has_steps && below(random, 3) == 0) {
    call.function = DELETE;
    call.own.value = TOMBSTONE;
  }
  if (server->sample->has_steps && (server->clients[call.process].keys == 0 || below(random, 8) == 0)) {
    call.function = below(random, 6) == 0 ? SUBSCRIBE : ASSIGN;
    call.keys = 1 + (unsigned)below(random, 3);
    server->sample->splits_polls &= call.function != SUBSCRIBE; /* A rebalance may come between two steps. */
  }
  return call;
}

static const struct sample_call *finish(struct server *server, struct sample_call call) {
  do
    step(server, call, true);
  while (server->clients[call.process].open != 0);
  return &server->sample->calls[server->sample->count - 1];
}

static void read_finally(struct server *server, int process) {
  struct sample_call poll = {POLL, OUTCOME_OK, process, .is_final = !server->sample->has_steps};
  if (server->sample->has_steps)
    finish(server, (struct sample_call){ASSIGN, OUTCOME_OK, process, .is_final = true, .keys = 3});
  for (int key = 0; key < (server->sample->has_steps ? 1 : SAMPLE_KEYS); key++) {
    poll.own = (struct pair){key};
    const struct sample_call *from_start = finish(server, poll);
    poll.own.offset = from_start->first[key];
    if (from_start->first[0] != NOT_TRIMMED || from_start->first[1] != NOT_TRIMMED)
      finish(server, poll);
    poll.own.offset = server->ends[key];
    finish(server, poll);
  }
}

void sample_make(struct random *random, struct sample *sample) {
  struct server server = {random, sample, .ends = {3, 3}}; /* Damage must not make an offset -1. */
  sample->has_nodes = below(random, 2);
  sample->has_steps = below(random, 2);
  sample->redelivers = below(random, 4) == 0;
  sample->splits_polls = below(random, 2);
  sample->retention =
      (struct retention){.is_requested = below(random, 2), .is_shared = below(random, 3) == 0};
  if (below(random, 2))
    sample->retention.kept = 1 + (uint32_t)below(random, 3);
  else
    sample->retention.is_any = below(random, 2);
  sample->count = 0;
  for (const int count = 2 + below(random, 18); sample->count < count;)
    step(&server, draw_call(&server), false);
  for (int process = 0; process < PROCESSES; process++)
    if (server.clients[process].open != 0)
      finish(&server, (struct sample_call){.process = process});
  for (int readers = below(random, 3); readers > 0; readers--)
    read_finally(&server, readers);
}

void sample_damage(struct random *random, struct sample *sample) {
  struct sample_call *call = &sample->calls[below(random, sample->count)];
  const int change = below(random, 2) ? 1 + below(random, 2) : -1, choice = below(random, 7);
  int *first = &call->first[sample->has_steps ? below(random, SAMPLE_KEYS) : call->own.key];
  if (call->function == POLL && call->count == 0 && choice > 0 && (*first != NOT_TRIMMED || choice == 1)) {
    *first = choice == 1 ? 3 + below(random, 6) : choice == 2 ? NOT_TRIMMED : *first + change;
  } else if (call->function != POLL && call->function < ASSIGN && choice < 3) {
    call->outcome = call->outcome == OUTCOME_OK ? OUTCOME_FAIL : OUTCOME_OK;
  } else if (call->function >= ASSIGN) {
    call->keys = 1 + (unsigned)below(random, 3);
  } else if (call->count == 0 || choice == 0) {
    call->own.offset += change;
  } else {
    const int at = below(random, call->count);
    struct pair *entry = &call->entries[at];
    if (choice == 1)
      entry->offset += change;
    else if (choice == 2)
      entry->value += change;
    else if (choice == 3)
      call->count = at;
    else if (choice == 4)
      call->entries[call->count++] = *entry;
    else
      memmove(entry, entry + 1, (size_t)(--call->count - at) * sizeof *entry);
  }
}

/* Prints the key's entries among those from `begin` to `end`. */
static void print_entries(const struct sample_call *poll, int key, int begin, int end, struct bytes *out) {
  const char *before = "";
  if (poll->first[key] != NOT_TRIMMED && begin == 0) {
    bytes_append_format(out, "{\"trimmed\":%d}", poll->first[key]);
    return;
  }
  bytes_append_format(out, "[");
  for (const struct pair *at = poll->entries + begin; at < poll->entries + end; at++)
    if (at->key == key) {
      bytes_append_format(out, at->value == TOMBSTONE ? "%s[%d,null]" : "%s[%d,%d]", before, at->offset,
                          at->value);
      before = ",";
    }
  bytes_append_format(out, "]");
}

static void print_steps(const struct sample *sample, const struct sample_call *poll, struct bytes *out) {
  const int size = sample->splits_polls && poll->outcome == OUTCOME_OK && poll->count > 0 ? 1 : poll->count;
  for (int begin = 0; begin == 0 || begin < poll->count; begin += size ?: 1) {
    bytes_append_format(out, begin == 0 ? "[" : ",");
    for (int key = 0; key < SAMPLE_KEYS; key++) {
      bytes_append_format(out, "%s\"%d\":", key == 0 ? "[\"poll\",{" : ",", key);
      print_entries(poll, key, begin, begin + size, out);
    }
    bytes_append_format(out, "}]");
  }
  bytes_append_format(out, "]");
}

static void print_value(const struct sample *sample, const struct sample_call *call, bool is_result,
                        struct bytes *out) {
  const struct pair *own = &call->own;
  const bool has_steps = sample->has_steps && call->function != TRIM;
  if (call->function >= ASSIGN)
    bytes_append_format(out, "%s", (const char *[]){"[0]", "[1]", "[0,1]"}[call->keys - 1]);
  else if (has_steps && call->function == APPEND && is_result)
    bytes_append_format(out, "[[\"send\",%d,[%d,%d]]]", own->key, own->offset, own->value);
  else if (has_steps && call->function == APPEND)
    bytes_append_format(out, "[[\"send\",%d,%d]]", own->key, own->value);
  else if (has_steps && is_result)
    print_steps(sample, call, out);
  else if (has_steps)
    bytes_append_format(out, "[[\"poll\"]]");
  else if (call->function == POLL && is_result)
    print_entries(call, own->key, 0, call->count, out);
  else if (call->function == DELETE && !is_result)
    bytes_append_format(out, "null");
  else
    bytes_append_format(out, "%d", call->function == APPEND && !is_result ? own->value : own->offset);
}

void sample_print(const struct sample *sample, struct bytes *out) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  const char *const functions[] = {
      sample->has_steps ? "send" : "append", "delete", "poll", "trim", "assign", "subscribe"};
  const struct retention_name retention = retention_name(sample->retention);
  bytes_append_format(out, "{\"history\":1,\"model\":\"%slog\"", sample->redelivers ? "at-least-once-" : "");
  if (retention.text[0] != '\0')
    bytes_append_format(out, ",\"retention\":\"%s\"", retention.text);
  bytes_append_format(out, "}\n");
  for (int event = 0; event < 2 * sample->count; event++)
    for (const struct sample_call *call = sample->calls; call < sample->calls + sample->count; call++) {
      if (call->invoked != event && call->completed != event)
        continue;
      bytes_append_format(out, "{\"time\":%d,\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",", event,
                          call->process, call->invoked == event ? "invoke" : types[call->outcome],
                          functions[call->function]);
      if (!sample->has_steps || call->function == TRIM)
        bytes_append_format(out, "\"key\":%d,", call->own.key);
      if (sample->has_nodes)
        bytes_append_format(out, "\"node\":%d,", call->process + 1);
      if (call->is_final)
        bytes_append_format(out, "\"%s\":true,", sample->has_steps ? "seek-to-beginning?" : "final");
      bytes_append_format(out, "\"value\":");
      print_value(sample, call, call->completed == event && shows_result(call), out);
      bytes_append_format(out, "}\n");
    }
}
