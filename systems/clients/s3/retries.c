#include "systems/clients/s3/retries.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#define TIMEOUT_NS (10 * NS_PER_S)   /* For one attempt */
#define THROTTLED_NS (30 * NS_PER_S) /* No attempt begins later. */
#define FAILURES_MAX 4               /* Throttled attempts do not count. */
#define PAUSE_MIN_NS (50 * NS_PER_MS)
#define PAUSE_MAX_NS (2 * NS_PER_S)

bool s3_is_busy(const struct s3_response *response) {
  /* These codes may come with the status 400. */
  static const char codes[] = "@(RequestTimeout*|PriorRequestNotComplete|OperationAborted|SlowDown|*Throttl*|"
                              "TooManyRequests*|RequestLimitExceeded|BandwidthLimitExceeded)";
  return response->status == 408 || response->status == 429 ||
         (response->status >= 500 && response->status != 501) ||
         fnmatch(codes, response->error, FNM_EXTMATCH) == 0;
}

static bool adopt_region(struct s3_connection *connection) {
  const struct s3_response *response = &connection->response;
  const char *named = s3_header(response, "x-amz-bucket-region");
  if (named[0] == '\0')
    named = xml_text(xml_child(response->document, "Error", 0), "Region");
  const size_t size = strspn(named, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");
  const bool may_be_cause = response->status / 100 == 3 || response->status == 400 ||
                            strcmp(response->error, "SignatureDoesNotMatch") == 0;
  if (!may_be_cause || connection->region[0] != '\0' || size == 0 || size >= sizeof connection->region ||
      named[size] != '\0' || strcmp(named, s3_region(connection)) == 0)
    return false;
  memcpy(connection->region, named, size + 1);
  return true;
}

/* The random share keeps threads from returning together. */
static int64_t pause_ns(const struct s3_response *response, int64_t elapsed_ns) {
  const long asked_s = strtol(s3_header(response, "retry-after"), NULL, 10);
  int64_t least_ns = PAUSE_MIN_NS + (elapsed_ns < PAUSE_MAX_NS ? elapsed_ns : PAUSE_MAX_NS);
  if (asked_s > least_ns / NS_PER_S)
    least_ns = asked_s < TIMEOUT_NS / NS_PER_S ? asked_s * NS_PER_S : TIMEOUT_NS;
  return least_ns + (int64_t)(random_seed_from_system() % (uint64_t)(least_ns / 8));
}

static bool send_attempts(struct s3_connection *connection, const struct s3_request *request) {
  const struct s3_response *response = &connection->response;
  const int64_t began_ns = time_monotonic_ns();
  for (int failures = 0;;) {
    const int64_t now_ns = time_monotonic_ns();
    connection->deadline_ns = now_ns <= (connection->last_attempt_ns ?: now_ns) ? now_ns + TIMEOUT_NS : 0;
    if (s3_send(connection, request))
      return true;
    if (adopt_region(connection))
      continue;
    failures += response->status != 429 && response->status != 503;
    const int64_t elapsed_ns = time_monotonic_ns() - began_ns, wait_ns = pause_ns(response, elapsed_ns);
    if (failures == FAILURES_MAX || elapsed_ns + wait_ns > THROTTLED_NS ||
        (!s3_is_busy(response) && strcmp(response->error, "connection-lost") != 0))
      return false;
    usleep((useconds_t)(wait_ns / 1000));
  }
}

bool s3_send_with_retries(struct s3_connection *connection, const struct s3_request *request) {
  /* Every attempt reads the request, which may point into these. */
  json_t *headers = json_incref(connection->response.headers),
         *document = json_incref(connection->response.document);
  const bool has_succeeded = send_attempts(connection, request);
  json_decref(headers);
  json_decref(document);
  return has_succeeded;
}
