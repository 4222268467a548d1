/* zookeeper.c: the built-in ZooKeeper client. A register is a znode below the root. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "systems/clients/protocol.h"
#include "systems/clients/zookeeper_calls.h"

struct speaker {
  struct zookeeper_calls *calls;
  struct connection *connection;
  bool sync; /* send a sync before each read */
};

static void *begin(struct connection *connection) {
  struct speaker *speaker = xcalloc(1, sizeof *speaker);
  const char *sync = getenv("SYNC");
  *speaker = (struct speaker){zookeeper_calls_new(), connection, !sync || strcmp(sync, "no") != 0};
  return speaker;
}

static void end(void *context) {
  struct speaker *speaker = context;
  zookeeper_calls_free(speaker->calls);
  free(speaker);
}

static const char *received(void *context, const unsigned char *frame, size_t size) {
  const struct speaker *speaker = context;
  const bool ready = zookeeper_calls_ready(speaker->calls);
  const char *why = zookeeper_calls_receive(speaker->calls, frame, size);
  if (!why && !ready)
    connection_ready(speaker->connection);
  return why;
}

static void gather(void *context, struct bytes *out) {
  zookeeper_calls_gather(((const struct speaker *)context)->calls, time_monotonic_ns(), out);
}

static void send_request(struct question *question, enum jute_operation operation);

/* Completes a write. Creates a missing znode, and sets it again if another client created it first. */
static void on_written(void *context, int32_t error, struct text value) {
  struct question *question = context;
  if (error == JUTE_NO_NODE)
    send_request(question, JUTE_CREATE);
  else if (error == JUTE_NODE_EXISTS)
    send_request(question, JUTE_SET);
  else if (error != JUTE_OK)
    question_lose(question, jute_error_name(error));
  else
    question_answer(question, value);
}

static void on_removed(void *context, int32_t error, struct text value) {
  if (error == JUTE_OK || error == JUTE_NO_NODE)
    question_answer(context, value);
  else
    question_lose(context, jute_error_name(error));
}

static void on_read(void *context, int32_t error, struct text value) {
  struct question *question = context;
  if (error != JUTE_OK && error != JUTE_NO_NODE)
    question_lose(question, jute_error_name(error));
  else if (question->function == ASKED_EXISTS)
    question_answer(question, text_of(error == JUTE_OK ? "true" : "false"));
  else
    question_answer(question, value);
}

static void send_request(struct question *question, enum jute_operation operation) {
  const struct speaker *speaker = question->speaker;
  char *path, *value;
  if (asprintf(&path, "/%.*s", (int)question->key.size, question->key.data) < 0 ||
      asprintf(&value, "%.*s", (int)question->value.size, question->value.data) < 0)
    abort(); /* out of memory; abort like xmalloc */
  const struct zookeeper_request request = {
      .operation = operation, .path = path, .value = value, .sync = operation == JUTE_GET && speaker->sync};
  zookeeper_done *done = on_written;
  if (operation == JUTE_GET)
    done = on_read;
  else if (operation == JUTE_DELETE)
    done = on_removed;
  zookeeper_call(speaker->calls, &request, done, question);
  free(path);
  free(value);
}

/* The digest of one server's registers. It reads them without a sync, and leaves out transaction ids, which
 * each new or expired session advances. */
struct digest {
  struct question *question;
  size_t unanswered, registers;
  uint64_t sum; /* of the registers' hashes, because servers list their children in different orders */
  int32_t error;
};

struct digest_part {
  struct digest *digest;
  uint64_t path_hash;
};

static void count_response(struct digest *digest, int32_t error) {
  if (error != JUTE_OK)
    digest->error = error;
  if (--digest->unanswered > 0)
    return;
  char text[80];
  snprintf(text, sizeof text, "\"%016" PRIx64 " of %zu znodes\"", digest->sum, digest->registers);
  if (digest->error != JUTE_OK)
    question_lose(digest->question, jute_error_name(digest->error));
  else
    question_answer(digest->question, text_of(text));
  free(digest);
}

static void on_digest_part(void *context, int32_t error, struct text value) {
  struct digest_part *part = context;
  if (error == JUTE_OK) {
    part->digest->sum += checksum_fold(part->path_hash, value.data ?: "", value.size);
    part->digest->registers++;
  }
  /* A server that catches up can delete a znode that it has just listed. */
  count_response(part->digest, error == JUTE_NO_NODE ? JUTE_OK : error);
  free(part);
}

static void read_digest_part(struct digest *digest, struct jute_text name) {
  const struct speaker *speaker = digest->question->speaker;
  char *path;
  if (asprintf(&path, "/%.*s", (int)name.size, name.text) < 0)
    abort();
  if (strcmp(path, "/zookeeper") != 0) { /* the server's own znode */
    struct digest_part *part = xmalloc(sizeof *part);
    *part = (struct digest_part){digest, checksum_fold(0, path, strlen(path) + 1)};
    digest->unanswered++;
    zookeeper_call(speaker->calls, &(struct zookeeper_request){.operation = JUTE_GET, .path = path},
                   on_digest_part, part);
  }
  free(path);
}

static void on_listed(void *context, int32_t error, struct text listing) {
  struct digest *digest = xmalloc(sizeof *digest);
  *digest = (struct digest){.question = context, .unanswered = 1};
  if (error == JUTE_OK) {
    struct jute_answer answer = {.body = reader_make(listing.data, listing.size)};
    struct jute_text name;
    for (int32_t left = jute_read_children(&answer); left > 0 && jute_read_path(&answer, &name); left--)
      read_digest_part(digest, name);
  }
  count_response(digest, error);
}

/* Takes the response to the command srvr, which needs no session. During an election it has no mode. */
static void take_role(struct question *question, const char *response) {
  const bool leads = strstr(response, "\nMode: leader\n") || strstr(response, "\nMode: standalone\n");
  if (strstr(response, "\nMode: ") || strstr(response, "not currently serving"))
    question_answer(question, text_of(leads ? "true" : "false"));
  else
    question_refuse(question, response);
}

static void ask(void *context, struct question *question) {
  const struct speaker *speaker = context;
  if (question->function == ASKED_DIGEST)
    zookeeper_call(speaker->calls, &(struct zookeeper_request){.operation = JUTE_CHILDREN, .path = "/"},
                   on_listed, question);
  else if (question->function == ASKED_WRITE)
    send_request(question, JUTE_SET);
  else if (question->function == ASKED_DELETE)
    send_request(question, JUTE_DELETE);
  else
    send_request(question, JUTE_GET);
}

const struct protocol protocol_zookeeper = {.name = "zookeeper",
                                            .functions = ASKED_BIT(ASKED_WRITE) | ASKED_BIT(ASKED_READ) |
                                                         ASKED_BIT(ASKED_DELETE) | ASKED_BIT(ASKED_EXISTS) |
                                                         ASKED_BIT(ASKED_PRIMARY) | ASKED_BIT(ASKED_DIGEST),
                                            .reconnect_limit_ns = 800 * NS_PER_MS,
                                            .begin = begin,
                                            .measure = jute_frame,
                                            .received = received,
                                            .ask = ask,
                                            .gather = gather,
                                            .end = end,
                                            .role_request = "srvr",
                                            .take_role = take_role};
