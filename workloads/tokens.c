#include "workloads/tokens.h"

#include <string.h>

#include "histories/meaning/meaning.h"
#include "workloads/leases.h"

/* One in this many grants first gets a release with an old token. */
#define OLD_TOKEN_PERIOD 8

static void keep(struct bytes *token, struct text json) {
  bytes_clear(token);
  if (json.size > 0)
    bytes_append(token, json.data, json.size);
}

static bool are_equal(const struct bytes *a, const struct bytes *b) {
  return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

static struct grant_tokens *tokens_of(struct client_session *session, const struct lease *lease) {
  assert(lease >= session->leases && lease < session->leases + LEASES_MAX);
  return &session->tokens[lease - session->leases];
}

static uint64_t key_sum(const struct lease *lease) {
  return checksum(lease->key, strlen(lease->key));
}

/* The load moves on to new keys, so a key may take the place of an earlier one. */
static struct recent_token *recent_of(struct client_process *process, const struct lease *lease) {
  return &process->recent_tokens[key_sum(lease) % RECENT_TOKENS];
}

/* Responses may overtake each other, so only a token that arrived before the acquire is certainly older. */
void tokens_begin(struct client_session *session, const struct lease *lease) {
  const struct recent_token *recent = recent_of(session->process, lease);
  struct grant_tokens *tokens = tokens_of(session, lease);
  bytes_clear(&tokens->own);
  keep(&tokens->old, recent->key_sum == key_sum(lease) ? text_of_bytes(&recent->token) : (struct text){0});
}

void tokens_learn(struct client_session *session, const struct lease *lease, struct text result) {
  struct client_process *process = session->process;
  if (!spells_token(result))
    return;
  struct grant_tokens *tokens = tokens_of(session, lease);
  struct recent_token *recent = recent_of(process, lease);
  keep(&tokens->own, result);
  keep(&recent->token, result);
  recent->key_sum = key_sum(lease);

  const uint64_t sum = checksum(result.data, result.size);
  process->has_tokens |=
      session->last_grant.process == session->process_number && session->last_grant.sum != sum;
  session->last_grant = (struct last_grant){session->process_number, sum};
  /* A client may return its own name instead of a token, and need not refuse the name of another. */
  const bool has_old = process->has_tokens && !are_equal(&tokens->old, &tokens->own);
  if (!has_old || process->grant_count++ % OLD_TOKEN_PERIOD != 0)
    bytes_clear(&tokens->old);
}

void tokens_attach(struct client_session *session, struct arguments *call) {
  session->sends_old_token = false;
  if (!leases_matter(session->process) || !text_equal(call->function, text_of("release")))
    return;
  const struct lease *lease = lease_of_key(session, call->key);
  struct grant_tokens *tokens = lease ? tokens_of(session, lease) : NULL;
  if (!tokens || tokens->own.size == 0)
    return;
  session->sends_old_token = tokens->old.size > 0;
  call->value = text_of_bytes(session->sends_old_token ? &tokens->old : &tokens->own);
  tokens->old.size = 0; /* It is tried once. Its text stays until the next acquire. */
}

void tokens_free(struct client_process *process) {
  for (size_t i = 0; i < RECENT_TOKENS; i++)
    bytes_free(&process->recent_tokens[i].token);
  for (size_t i = 0; i < process->session_count; i++)
    for (size_t lease = 0; lease < LEASES_MAX; lease++) {
      bytes_free(&process->sessions[i].tokens[lease].own);
      bytes_free(&process->sessions[i].tokens[lease].old);
    }
}
