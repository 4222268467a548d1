/* etcd.c: the built-in etcd client. A register is a key. So is a change stream, whose offsets are the
 * revisions. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "systems/clients/etcd_calls.h"
#include "systems/clients/etcd_watches.h"

#define KEEPALIVE_NS (250 * NS_PER_MS)

/* The state of one connection. A freshly started etcd node holds requests until a leader is elected, so they
 * would time out with unknown outcomes. No request is sent until a probe read has succeeded. */
struct speaker {
  struct grpc *grpc;
  struct connection *connection;
  enum { SERVES_UNKNOWN, SERVES_ASKED, SERVES, ENDED } state;
  struct etcd_watches watches;
  int64_t keepalive_ns; /* When the next one is due; INT64_MAX while one is under way */
};

static void *begin(struct connection *connection) {
  struct speaker *speaker = xcalloc(1, sizeof *speaker);
  *speaker = (struct speaker){.grpc = grpc_new("assay"), .connection = connection};
  return speaker;
}

static const char *received(void *context, const unsigned char *data, size_t size) {
  return grpc_receive(((const struct speaker *)context)->grpc, data, size);
}

static void on_served(void *context, const struct etcd_answer *answered) {
  struct speaker *speaker = context;
  if (speaker->state == ENDED)
    return;
  speaker->state = answered->error ? SERVES_UNKNOWN : SERVES;
  if (!answered->error)
    connection_ready(speaker->connection);
}

static void on_alive(void *context, const struct etcd_answer *) {
  ((struct speaker *)context)->keepalive_ns = time_monotonic_ns() + KEEPALIVE_NS;
}

static void gather(void *context, struct bytes *out) {
  struct speaker *speaker = context;
  if (speaker->state == SERVES_UNKNOWN) {
    speaker->state = SERVES_ASKED;
    etcd_call(speaker->grpc, &(struct etcd_request){.kind = ETCD_GET, .key = TEXT("serves")}, on_served,
              speaker);
  }
  /* A node without a quorum answers no write. Its connection would seem dead, and take the watches along. */
  if (speaker->watches.first && time_monotonic_ns() >= speaker->keepalive_ns) {
    speaker->keepalive_ns = INT64_MAX;
    etcd_call(speaker->grpc, &(struct etcd_request){.kind = ETCD_STATUS}, on_alive, speaker);
  }
  grpc_gather(speaker->grpc, out);
}

static void end(void *context) {
  struct speaker *speaker = context;
  speaker->state = ENDED;
  grpc_free(speaker->grpc);
  etcd_watches_free(&speaker->watches);
  free(speaker);
}

static void answer_read(struct question *question, const struct etcd_answer *answered) {
  struct bytes pair = {0};
  if (question->model == BUILTIN_VERSIONS && answered->count > 0)
    bytes_append_format(&pair, "[%" PRId64 ",%.*s]", answered->version, (int)answered->value.size,
                        answered->value.size > 0 ? answered->value.data : "");
  question_answer(question, pair.size > 0 ? text_of_bytes(&pair) : answered->value);
  bytes_free(&pair);
}

/* A delete of an absent key has no revision of its own. */
static void answer_change(struct question *question, const struct etcd_answer *answered) {
  char revision[24];
  snprintf(revision, sizeof revision, "%" PRId64, answered->revision);
  question_answer(question,
                  text_of(question->model == BUILTIN_CHANGES && answered->count > 0 ? revision : NULL));
}

static void answer(struct question *question, const struct etcd_answer *answered) {
  char digest[64];
  switch (question->function) {
  case ASKED_READ:
    answer_read(question, answered);
    return;
  case ASKED_WRITE:
  case ASKED_DELETE:
    answer_change(question, answered);
    return;
  case ASKED_POLL:
    etcd_watches_answer(&((struct speaker *)question->speaker)->watches, question);
    return;
  case ASKED_CAS:
    if (answered->count == 0)
      question_refuse(question, "mismatch");
    else
      question_answer(question, (struct text){0});
    return;
  case ASKED_EXISTS:
    question_answer(question, text_of(answered->count > 0 ? "true" : "false"));
    return;
  case ASKED_PRIMARY:
    question_answer(question, text_of(answered->leader == answered->member ? "true" : "false"));
    return;
  case ASKED_DIGEST:
    snprintf(digest, sizeof digest, "\"%08" PRIx32 " at revision %" PRId64 "\"", answered->hash,
             answered->revision);
    question_answer(question, text_of(digest));
    return;
  default:
    question_answer(question, (struct text){0});
  }
}

/* The keys share the revisions, so another client may have compacted further. */
static bool is_trimmed_already(const struct question *question, const struct etcd_answer *answered) {
  static const char words[] = "has been compacted";
  return question->function == ASKED_TRIM && answered->error_text.size > 0 &&
         memmem(answered->error_text.data, answered->error_text.size, words, strlen(words));
}

static void on_answer(void *context, const struct etcd_answer *answered) {
  struct question *question = context;
  if (!answered->error || is_trimmed_already(question, answered)) {
    answer(question, answered);
    return;
  }
  const struct text text = answered->error_text;
  char error[200];
  text_format(error, sizeof error, "%s%s%.*s", answered->error, text.size > 0 ? ": " : "", (int)text.size,
              text.size > 0 ? text.data : "");
  question_lose(question, error);
}

/* Second step of a leadership transfer: moves leadership to the member that was looked up by name. */
static void on_member(void *context, const struct etcd_answer *answered) {
  struct question *question = context;
  if (answered->error || answered->member == 0)
    question_refuse(question, answered->error ? answered->error : "no-such-member");
  else
    etcd_call(((const struct speaker *)question->speaker)->grpc,
              &(struct etcd_request){.kind = ETCD_MOVE_LEADER, .member = answered->member}, on_answer,
              question);
}

static void ask(void *context, struct question *question) {
  static const enum etcd_request_kind kinds[] = {
      [ASKED_WRITE] = ETCD_PUT,     [ASKED_READ] = ETCD_GET,       [ASKED_CAS] = ETCD_SWAP,
      [ASKED_DELETE] = ETCD_DELETE, [ASKED_EXISTS] = ETCD_GET,     [ASKED_POLL] = ETCD_STATUS,
      [ASKED_TRIM] = ETCD_COMPACT,  [ASKED_PRIMARY] = ETCD_STATUS, [ASKED_TRANSFER] = ETCD_FIND_MEMBER,
      [ASKED_DIGEST] = ETCD_HASH};
  struct speaker *speaker = context;
  /* A poll without events still needs a response, which shows that the node is there. */
  if (question->function == ASKED_POLL && etcd_watches_prepare(&speaker->watches, speaker->grpc, question)) {
    etcd_watches_answer(&speaker->watches, question);
    return;
  }
  const bool is_transfer = question->function == ASKED_TRANSFER;
  const struct etcd_request request = {.kind = kinds[question->function],
                                       .key = is_transfer ? question->value : question->key,
                                       .value = question->value,
                                       .expected = question->expected,
                                       .revision = question->offset,
                                       .by_version = question->model == BUILTIN_VERSIONS};
  etcd_call(speaker->grpc, &request, is_transfer ? on_member : on_answer, question);
}

const struct protocol protocol_etcd = {.name = "etcd",
                                       .has_revisions = true,
                                       .functions = ASKED_BIT(ASKED_WRITE) | ASKED_BIT(ASKED_READ) |
                                                    ASKED_BIT(ASKED_CAS) | ASKED_BIT(ASKED_DELETE) |
                                                    ASKED_BIT(ASKED_EXISTS) | ASKED_BIT(ASKED_POLL) |
                                                    ASKED_BIT(ASKED_TRIM) | ASKED_BIT(ASKED_PRIMARY) |
                                                    ASKED_BIT(ASKED_TRANSFER) | ASKED_BIT(ASKED_DIGEST),
                                       .begin = begin,
                                       .received = received,
                                       .ask = ask,
                                       .gather = gather,
                                       .end = end};
