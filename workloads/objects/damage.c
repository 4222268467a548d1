#include "workloads/objects/damage.h"

#include "base/operations/mounts.h"

static bool has_mounts(const struct client_process *process) {
  return process->options->system && process->options->system->has_mounts;
}

static bool calls(const struct client_session *session, const char *function) {
  return text_equal(session->request.args.function, text_of(function));
}

static bool writes_file(const struct client_session *session) {
  return calls(session, "add") || calls(session, "write");
}

static uint64_t file_of(const struct client_session *session) {
  return checksum(session->request.args.key.data, session->request.args.key.size);
}

/* Damage is a string, alone or at the end of a list. An empty file, which is null, may have been truncated.
 */
static bool shows_damage(const struct client_session *session, const struct reply *reply) {
  const struct text value = reply->answer.value;
  return reply->outcome == OUTCOME_OK && calls(session, "read") &&
         (!value.data || memchr(value.data, '"', value.size));
}

static bool awaits_write(const struct client_session *reader, int64_t answered_ns) {
  const struct client_process *process = reader->process;
  for (const struct client_session *at = process->sessions; at < process->sessions + process->session_count;
       at++)
    if (at->busy && at->invoked_ns <= answered_ns && writes_file(at) && file_of(at) == file_of(reader))
      return true;
  return false;
}

bool damage_postpone(struct client_session *session, const struct reply *reply) {
  struct client_process *process = session->process;
  struct postponed_reply *postponed = &session->postponed;
  if (!has_mounts(process))
    return false;
  if (reply->outcome == OUTCOME_INFO && writes_file(session))
    hash_table_add(&process->torn_files, sizeof(uint64_t), file_of(session));
  if (!shows_damage(session, reply) || !awaits_write(session, process->last_event_ns))
    return false;
  assert(postponed->since_ns == 0);
  postponed->since_ns = process->last_event_ns;
  postponed->reply = *reply;
  if (reply->answer.value.data) {
    bytes_clear(&postponed->value);
    bytes_append(&postponed->value, reply->answer.value.data, reply->answer.value.size);
    postponed->reply.answer.value = text_of_bytes(&postponed->value);
  }
  return true;
}

struct client_session *damage_take_due(struct client_process *process) {
  for (size_t i = 0; has_mounts(process) && i < process->session_count; i++) {
    struct client_session *session = &process->sessions[i];
    if (session->postponed.since_ns != 0 && !awaits_write(session, session->postponed.since_ns)) {
      session->postponed.since_ns = 0;
      return session;
    }
  }
  return NULL;
}

void damage_adjust_reply(const struct client_session *session, struct reply *reply, struct bytes *memory) {
  if (!has_mounts(session->process) || !shows_damage(session, reply) ||
      !hash_table_find(&session->process->torn_files, sizeof(uint64_t), file_of(session)))
    return;
  const struct text value = reply->answer.value;
  if (!value.data || value.data[0] != '[') {
    reply->outcome = OUTCOME_FAIL;
    reply->answer = (struct answer){.code = ANSWER_REFUSED, .value = text_of(MOUNT_TORN)};
    return;
  }
  const char *damage =
      memchr(value.data, '"', value.size); /* The whole records before it are still checked. */
  bytes_append_format(memory, "%.*s]", (int)(damage - value.data) - (damage[-1] == ','), value.data);
  reply->answer.value = text_of_bytes(memory);
}

int damage_record_listing(struct client_session *session, const struct reply *reply, struct error *error) {
  struct client_process *process = session->process;
  if (!has_mounts(process) || !text_begins(reply->answer.value, text_of(MOUNT_WRONG_LISTING)))
    return 0;
  const struct arguments read = {.kind = OPERATION_CALL,
                                 .function = text_of("readfile"),
                                 .key = text_of("\"listings\""),
                                 .value = text_of("\"large\"")};
  const int64_t synthetic = -1 - process->options->shard;
  return history_write_invoke(process->writer, synthetic, 0, &read, process_now_ns(process), error)
             ?: history_write_answered_call(process->writer, synthetic, &read, OUTCOME_OK,
                                            &(struct answer){.code = ANSWER_OK, .value = reply->answer.value},
                                            process_now_ns(process), (int32_t)reply->node, error);
}
