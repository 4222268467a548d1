/* output.c: a session's outgoing data. Responses are queued whole, except for large listings, which are sent
 * chunk by chunk as fast as the client reads. Frames produced meanwhile wait until the listing is complete.
 *
 *   output ─▶ socket      long answers: head, chunk, chunk, …      queued_frames: whole frames
 *     ▲                        │                                       │
 *     └────────────────────────┴───────────────────────────────────────┘ */
#include <stdlib.h>

#include "master/namespace/entry_list.h"
#include "master/server/internal.h"

struct long_answer {
  struct long_answer *next;
  struct bytes head; /* start of the frame, up to the names */
  struct entry_list *names;
  size_t next_chunk;
  bool begun;
};

struct bytes *session_output(struct session *session) {
  const struct long_answer *first = session->long_answers;
  return first && first->begun ? &session->queued_frames : &session->rpc.tcp.output;
}

void session_append_long(struct session *session, struct bytes *head, struct entry_list *names) {
  struct long_answer *answer = xcalloc(1, sizeof *answer);
  *answer = (struct long_answer){.head = *head, .names = entry_list_keep(names)};
  *head = (struct bytes){0};
  struct long_answer **at = &session->long_answers;
  while (*at)
    at = &(*at)->next;
  *at = answer;
  session->long_pending_bytes += names->size;
}

static void end_first(struct session *session) {
  struct long_answer *answer = session->long_answers;
  session->long_answers = answer->next;
  entry_list_release(answer->names);
  bytes_free(&answer->head);
  free(answer);
}

void session_feed(struct session *session) {
  while (session->long_answers && session->rpc.tcp.output.size < master_limits(NULL)->feed_bytes) {
    struct long_answer *answer = session->long_answers;
    if (!answer->begun)
      bytes_append(&session->rpc.tcp.output, answer->head.data, answer->head.size);
    answer->begun = true;
    if (answer->next_chunk < answer->names->chunk_count) {
      const struct text chunk = entry_list_chunk(answer->names, answer->next_chunk++);
      bytes_append(&session->rpc.tcp.output, chunk.data, chunk.size);
      session->long_pending_bytes -= chunk.size;
      continue;
    }
    end_first(session);
    if (session->queued_frames.size > 0)
      bytes_append(&session->rpc.tcp.output, session->queued_frames.data, session->queued_frames.size);
    bytes_free(&session->queued_frames);
  }
}

void session_drop_long(struct session *session) {
  while (session->long_answers)
    end_first(session);
  session->long_pending_bytes = 0;
}
