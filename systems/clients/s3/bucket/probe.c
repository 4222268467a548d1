/* probe.c: see probe.h. Requests may be repeated here, and reads may be stale at the weaker levels. The probe
 * therefore decides only what neither can explain, and leaves the rest to the load and its checker. */
#include "systems/clients/s3/bucket/probe.h"

#include <stdarg.h>

#include "systems/clients/s3/body.h"
#include "systems/clients/s3/bucket/access.h"
#include "systems/clients/s3/calls.h"
#include "systems/clients/s3/etags.h"

#define TIME_NS (90 * NS_PER_S)
#define TRIALS 3 /* A repeated request can fail because its first attempt succeeded. */

struct probe {
  struct s3_client client;
  json_t *findings;
  int64_t value; /* The last one written */
  unsigned keys;
  /* Of the last call: */
  json_t *reply;
  long status;
  bool has_begun_upload, was_busy;
};

struct trial {
  const char *shape, *leave_out;
  void (*run)(struct probe *probe, struct trial *trial);
  enum body_kind body;
  const char *subject; /* Such as "If-Match" */
  const char *result;  /* NULL if there is nothing to report */
  char key[32], message[400];
};

__attribute__((format(printf, 3, 4))) static void conclude(struct trial *trial, const char *result,
                                                           const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  text_vformat(trial->message, sizeof trial->message, format, arguments);
  va_end(arguments);
  trial->result = result;
}

/* ---- Calls ---- */

static const char *text_in_reply(const struct probe *probe, const char *member) {
  return json_string_value(json_object_get(probe->reply, member)) ?: "";
}

static bool has_error(const struct probe *probe, const char *error) {
  return strcmp(text_in_reply(probe, "error"), error) == 0;
}

/* Keeps the reply, and returns true if it is an ok. */
static bool succeeds(struct probe *probe, json_t *reply) {
  json_decref(probe->reply);
  probe->reply = reply;
  probe->status = probe->client.connection.response.status;
  probe->was_busy = s3_is_busy(&probe->client.connection.response);
  probe->has_begun_upload = probe->client.upload_id != NULL;
  s3_abort_upload(&probe->client);
  return has_error(probe, "");
}

static bool puts_value(struct probe *probe, const char *key, enum body_kind body, struct s3_pair condition) {
  do
    probe->value++;
  while (body_kind_of(probe->value) != body);
  return succeeds(probe, s3_put(&probe->client, key, probe->value, condition));
}

static void conclude_failure(const struct probe *probe, struct trial *trial) {
  conclude(trial, "failed", "a trial of %s failed (%s)", trial->subject, text_in_reply(probe, "error"));
}

/* The status 400 is a refusal of the feature only in the first request that uses it. */
static void conclude_error(const struct probe *probe, struct trial *trial, bool is_first_use) {
  const long status = probe->status;
  if (!probe->was_busy &&
      (status == 403 || status == 405 || status == 413 || status == 501 || (status == 400 && is_first_use)))
    conclude(trial, "unsupported", "this store refuses %s (%s)", trial->subject,
             text_in_reply(probe, "error"));
  else
    conclude_failure(probe, trial);
}

/* ---- Conditions ---- */

static bool accepts_true(struct probe *probe, struct trial *trial, struct s3_pair condition) {
  if (puts_value(probe, trial->key, trial->body, condition))
    return true;
  if (has_error(probe, "mismatch"))
    conclude(trial, "failed", "this store refuses %s although the condition is true", trial->subject);
  else
    conclude_error(probe, trial, true);
  return false;
}

static void try_false(struct probe *probe, struct trial *trial, struct s3_pair condition) {
  if (puts_value(probe, trial->key, trial->body, condition))
    conclude(trial, "ignored", "this store ignores %s", trial->subject);
  else if (!has_error(probe, "mismatch"))
    conclude_failure(probe, trial);
}

static bool is_visible(struct probe *probe, const char *key) {
  return succeeds(probe, s3_head(&probe->client, key)) &&
         !json_is_null(json_object_get(probe->reply, "value"));
}

/* A store that has lost the object does not ignore the condition. */
static void try_if_none_match(struct probe *probe, struct trial *trial) {
  const struct s3_pair condition = {"if-none-match", "*"};
  if (accepts_true(probe, trial, condition) && is_visible(probe, trial->key))
    try_false(probe, trial, condition);
}

static void try_if_match(struct probe *probe, struct trial *trial) {
  bool *is_bare = &probe->client.has_bare_etags;
  if (!puts_value(probe, trial->key, BODY_SMALL, (struct s3_pair){0})) {
    conclude_failure(probe, trial);
    return;
  }
  const struct etag written = etags_of_value(trial->key, probe->value);
  succeeds(probe, s3_head(&probe->client, trial->key));
  const struct etag read = etags_of_value(trial->key, probe->value);
  const struct s3_pair condition = {"if-match", read.text};
  if (read.text[0] == '\0') {
    conclude(trial, "failed", "this store returned no strong ETag for %s", trial->subject);
    return;
  }
  if (!accepts_true(probe, trial, condition)) {
    if (!has_error(probe, "mismatch") || trial->body != BODY_SMALL || *is_bare)
      return;
    if (strcmp(written.text, read.text) != 0)
      conclude(trial, "failed", "this store refuses If-Match with the ETag that HeadObject returned");
    *is_bare = true;
    if (!puts_value(probe, trial->key, trial->body, condition)) {
      *is_bare = false;
      return;
    }
    conclude(trial, "works", "this store accepts If-Match only without quotes, so the load omits them");
  }
  try_false(probe, trial, (struct s3_pair){"if-match", S3_UNMATCHED_ETAG});
}

/* ---- Uploads and listings ---- */

/* The load must not begin uploads that nobody may abort. */
static void try_abort(struct probe *probe, struct trial *trial) {
  struct s3_client *client = &probe->client;
  struct s3_response *response = &client->connection.response;
  s3_send_with_retries(&client->connection, &(struct s3_request){"POST", trial->key, {{"uploads", ""}}});
  const char *id = xml_text(s3_result(response, "InitiateMultipartUploadResult"), "UploadId");
  if (id[0] == '\0')
    return;
  client->upload_id = xstrdup(id);
  client->upload_key = xstrdup(trial->key);
  if (!s3_abort_upload(client) && response->status != 0 && !s3_is_busy(response))
    conclude(trial, "unsupported", "this store refuses to abort multipart uploads (%s)", response->error);
}

static void try_upload(struct probe *probe, struct trial *trial) {
  if (!puts_value(probe, trial->key, trial->body, (struct s3_pair){0}))
    conclude_error(probe, trial, !probe->has_begun_upload);
  else if (!succeeds(probe, s3_get(&probe->client, trial->key)))
    conclude_failure(probe, trial);
  else if (*text_in_reply(probe, "value"))
    conclude(trial, "violated", "a multipart upload was read back as a %s", text_in_reply(probe, "value"));
}

static void try_pages(struct probe *probe, struct trial *trial) {
  static const int numbers[] = {3, 10, 4, 2,
                                1}; /* Neither their age nor their value gives the right order. */
  char key[48];
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
    snprintf(key, sizeof key, "%s-%d", trial->key, numbers[i]);
    puts_value(probe, key, BODY_SMALL, (struct s3_pair){0});
  }
  if (!succeeds(probe, s3_list(&probe->client, key, NULL, "1")))
    conclude_failure(probe, trial);
  else if (*text_in_reply(probe, "value"))
    conclude(trial, "violated", "in a listing of several pages, a key was %s", text_in_reply(probe, "value"));
  else
    succeeds(probe, s3_list(&probe->client, key, NULL, NULL)); /* Shows the order within a page. */
  if (!trial->result && probe->client.saw_disorder)
    conclude(trial, "works",
             "this store does not list keys in lexicographical order, on which some clients rely");
}

/* ---- The sequence ---- */

/* Returns true if the feature works. */
static bool run_trial(struct probe *probe, struct trial trial) {
  for (int i = 0; i < TRIALS; i++) {
    trial.result = NULL;
    snprintf(trial.key, sizeof trial.key, "probe-%u", ++probe->keys);
    trial.run(probe, &trial);
    if (!trial.result)
      return true;
    if (strcmp(trial.result, "failed") != 0 || has_error(probe, "timeout"))
      break;
  }
  json_array_append_new(probe->findings,
                        json_pack("{s:s, s:s, s:s, s:s}", "shape", trial.shape, "result", trial.result,
                                  "message", as_utf8(trial.message), "leave_out", trial.leave_out));
  return strcmp(trial.result, "works") == 0;
}

static void run_trials(struct probe *probe, const char *shapes) {
  static const struct trial conditions[][2] = {
      {{"cas:swap", "cas:swap", try_if_match, BODY_SMALL, "If-Match"},
       {"cas:swap", "cas:multipart", try_if_match, BODY_ONE_PART, "If-Match in multipart uploads"}},
      {{"cas:create", "cas:create", try_if_none_match, BODY_SMALL, "If-None-Match"},
       {"cas:create", "cas:multipart", try_if_none_match, BODY_ONE_PART,
        "If-None-Match in multipart uploads"}}};
  const bool has_uploads = probe->client.has_mixed_bodies && strstr(shapes, ":multipart ") &&
                           run_trial(probe, (struct trial){"put:multipart", "multipart", try_abort}) &&
                           run_trial(probe, (struct trial){"put:multipart", "multipart", try_upload,
                                                           BODY_ONE_PART, "multipart uploads"});
  if (has_uploads && strstr(shapes, " put:parts "))
    run_trial(probe, (struct trial){"put:parts", "put:parts", try_upload, BODY_TWO_PARTS,
                                    "multipart uploads of two parts"});
  for (size_t i = 0; i < ARRAY_SIZE(conditions); i++)
    if (strstr(shapes, conditions[i][0].shape) && run_trial(probe, conditions[i][0]) && has_uploads &&
        strstr(shapes, " cas:multipart "))
      run_trial(probe, conditions[i][1]);
  if (strstr(shapes, " list "))
    run_trial(probe,
              (struct trial){"list:pages", "list", try_pages, .subject = "a listing of several pages"});
}

json_t *s3_probe(const struct s3_endpoint *endpoint, bool has_mixed_bodies, const char *shapes) {
  struct probe probe = {
      {{endpoint, .last_attempt_ns = time_monotonic_ns() + TIME_NS}, s3_send_with_retries, has_mixed_bodies},
      json_array()};
  struct s3_connection *connection = &probe.client.connection;
  struct error error = {0};
  if (s3_check_retention(connection, &error) == 0)
    run_trials(&probe, shapes);
  if (s3_has_expired(&connection->response)) {
    s3_explain(connection, "try the features", &error);
    json_array_clear(probe.findings);
  }
  json_t *event =
      json_pack("{s:s, s:o, s:{s:s, s:s*}, s:s*}", "event", "probe", "findings", probe.findings, "variables",
                S3_REGION_VARIABLE, s3_region(connection), S3_BARE_ETAGS_VARIABLE,
                probe.client.has_bare_etags ? "yes" : NULL, "error", error.code != 0 ? error.message : NULL);
  json_decref(probe.reply);
  s3_close(connection);
  return event;
}
