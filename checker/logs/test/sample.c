#include "checker/logs/test/sample.h"

#define PROCESSES 3

struct server {
  struct random *random;
  struct sample *sample;
  struct pair entries[SAMPLE_ENTRIES]; /* Of all logs, in the order of their offsets */
  int count, ends[SAMPLE_KEYS], committed[SAMPLE_KEYS];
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

static int store(struct server *server, struct pair entry) {
  entry.offset = server->ends[entry.key] + (below(server->random, 4) == 0);
  server->ends[entry.key] = entry.offset + 1;
  server->entries[server->count++] = entry;
  return entry.offset;
}

/* Returns the offset after the entries that it adds. Only a final poll returns all of them. */
static int fetch(struct server *server, struct sample_call *poll, int key, int from, bool is_whole) {
  int left = is_whole ? SAMPLE_ENTRIES : below(server->random, 4);
  for (const struct pair *at = server->entries; at < server->entries + server->count; at++)
    if (at->key == key && at->offset >= from && left-- > 0) {
      poll->entries[poll->count++] = *at;
      from = at->offset + 1;
    }
  return from;
}

static void execute(struct server *server, struct sample_call *call, bool is_whole) {
  __typeof__(&server->clients[0]) client = &server->clients[call->process];
  const bool repeats = server->sample->redelivers && below(server->random, 4) == 0;
  client->has_effect = true;
  if (call->outcome == OUTCOME_FAIL || (call->outcome == OUTCOME_INFO && below(server->random, 2) == 0))
    return;
  if (call->function == APPEND) {
    if (repeats)
      store(server, call->own);
    call->own.offset = store(server, call->own);
  } else if (call->function == POLL && !server->sample->has_steps) {
    fetch(server, call, call->own.key, repeats ? 0 : call->own.offset, is_whole);
  } else if (call->function == POLL) {
    for (int key = 0; key < SAMPLE_KEYS; key++) {
      if (!(client->keys >> key & 1))
        continue;
      if (client->is_subscribed && below(server->random, 3) == 0)
        client->next[key] = server->committed[key];
      const int next = fetch(server, call, key, repeats ? 0 : client->next[key], is_whole);
      client->next[key] = next;
      server->committed[key] = next > server->committed[key] ? next : server->committed[key];
    }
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
  if (server->sample->has_steps && (server->clients[call.process].keys == 0 || below(random, 8) == 0)) {
    call.function = below(random, 6) == 0 ? SUBSCRIBE : ASSIGN;
    call.keys = 1 + (unsigned)below(random, 3);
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
  if (call->function == APPEND && choice < 3) {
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

static void print_entries(const struct sample_call *poll, int key, struct bytes *out) {
  const char *before = "";
  bytes_append_format(out, "[");
  for (const struct pair *at = poll->entries; at < poll->entries + poll->count; at++)
    if (at->key == key) {
      bytes_append_format(out, "%s[%d,%d]", before, at->offset, at->value);
      before = ",";
    }
  bytes_append_format(out, "]");
}

static void print_value(const struct sample_call *call, bool has_steps, bool is_result, struct bytes *out) {
  const struct pair *own = &call->own;
  if (call->function >= ASSIGN) {
    bytes_append_format(out, "%s", (const char *[]){"[0]", "[1]", "[0,1]"}[call->keys - 1]);
  } else if (has_steps && call->function == APPEND && is_result) {
    bytes_append_format(out, "[[\"send\",%d,[%d,%d]]]", own->key, own->offset, own->value);
  } else if (has_steps && call->function == APPEND) {
    bytes_append_format(out, "[[\"send\",%d,%d]]", own->key, own->value);
  } else if (has_steps && is_result) {
    for (int key = 0; key < SAMPLE_KEYS; key++) {
      bytes_append_format(out, "%s\"%d\":", key == 0 ? "[[\"poll\",{" : ",", key);
      print_entries(call, key, out);
    }
    bytes_append_format(out, "}]]");
  } else if (has_steps) {
    bytes_append_format(out, "[[\"poll\"]]");
  } else if (call->function == POLL && is_result) {
    print_entries(call, own->key, out);
  } else {
    bytes_append_format(out, "%d", call->function == APPEND && !is_result ? own->value : own->offset);
  }
}

void sample_print(const struct sample *sample, struct bytes *out) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  const char *const functions[] = {sample->has_steps ? "send" : "append", "poll", "assign", "subscribe"};
  bytes_append_format(out, "{\"history\":1,\"model\":\"%slog\"}\n",
                      sample->redelivers ? "at-least-once-" : "");
  for (int event = 0; event < 2 * sample->count; event++)
    for (const struct sample_call *call = sample->calls; call < sample->calls + sample->count; call++) {
      if (call->invoked != event && call->completed != event)
        continue;
      bytes_append_format(out, "{\"time\":%d,\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",", event,
                          call->process, call->invoked == event ? "invoke" : types[call->outcome],
                          functions[call->function]);
      if (!sample->has_steps)
        bytes_append_format(out, "\"key\":%d,", call->own.key);
      if (sample->has_nodes)
        bytes_append_format(out, "\"node\":%d,", call->process + 1);
      if (call->is_final)
        bytes_append_format(out, "\"%s\":true,", sample->has_steps ? "seek-to-beginning?" : "final");
      bytes_append_format(out, "\"value\":");
      print_value(call, sample->has_steps, call->completed == event && call->outcome == OUTCOME_OK, out);
      bytes_append_format(out, "}\n");
    }
}
