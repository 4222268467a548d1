#include "systems/clients/s3/signature.h"

#include <ctype.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <time.h>

#define ALGORITHM "AWS4-HMAC-SHA256"

struct hex {
  char text[2 * SHA256_DIGEST_LENGTH + 1];
};

void s3_append_encoded(struct bytes *out, const char *text, const char *kept) {
  for (const unsigned char *at = (const unsigned char *)text; *at; at++)
    bytes_append_format(out, isalnum(*at) || strchr("-_.~", *at) || strchr(kept, *at) ? "%c" : "%%%02X", *at);
}

static struct hex hex_of(const unsigned char *digest) {
  struct hex hex;
  for (size_t i = 0; i < SHA256_DIGEST_LENGTH; i++)
    snprintf(hex.text + 2 * i, 3, "%02x", digest[i]);
  return hex;
}

static struct hex hash_of(struct text text) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256((const unsigned char *)text.data, text.size, digest);
  return hex_of(digest);
}

/* Each step's HMAC is the key of the next. */
static struct hex signature_of(const struct s3_endpoint *endpoint, const char *region, const char *day,
                               const char *message) {
  const char *const steps[] = {day, region, "s3", "aws4_request", message};
  unsigned char digest[SHA256_DIGEST_LENGTH];
  struct bytes key = {0};
  bytes_append_format(&key, "AWS4%s", endpoint->secret);
  for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
    HMAC(EVP_sha256(), key.data, (int)key.size, (const unsigned char *)steps[i], strlen(steps[i]), digest,
         NULL);
    bytes_clear(&key);
    bytes_append(&key, digest, sizeof digest);
  }
  bytes_free(&key);
  return hex_of(digest);
}

static int by_name(const void *first, const void *second) {
  const char *a = *(const char *const *)first, *b = *(const char *const *)second;
  return bytes_order(a, strcspn(a, ":"), b, strcspn(b, ":"));
}

void s3_sign(const struct s3_endpoint *endpoint, const char *region, const char *method, const char *path,
             const char *query, struct text body, struct words *headers) {
  assert(endpoint->key_id && endpoint->secret);
  char day[16], instant[32];
  struct tm utc;
  gmtime_r(&(time_t){time(NULL)}, &utc);
  strftime(day, sizeof day, "%Y%m%d", &utc);
  strftime(instant, sizeof instant, "%Y%m%dT%H%M%SZ", &utc);
  const struct hex payload = hash_of(body);
  words_add(headers, "x-amz-content-sha256:%s", payload.text);
  words_add(headers, "x-amz-date:%s", instant);
  if (endpoint->token)
    words_add(headers, "x-amz-security-token:%s", endpoint->token);
  qsort((void *)headers->items, headers->count, sizeof *headers->items, by_name);

  struct bytes canonical = {0}, names = {0}, scope = {0}, message = {0};
  bytes_append_format(&canonical, "%s\n%s\n%s\n", method, path, query);
  for (size_t i = 0; i < headers->count; i++) {
    const char *header = headers->items[i];
    bytes_append_format(&canonical, "%s\n", header);
    bytes_append_format(&names, "%s%.*s", i > 0 ? ";" : "", (int)strcspn(header, ":"), header);
  }
  bytes_append_format(&canonical, "\n%s\n%s", (const char *)names.data, payload.text);
  bytes_append_format(&scope, "%s/%s/s3/aws4_request", day, region);
  bytes_append_format(&message, ALGORITHM "\n%s\n%s\n%s", instant, (const char *)scope.data,
                      hash_of(text_of_bytes(&canonical)).text);
  words_add(headers, "authorization:" ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
            endpoint->key_id, (const char *)scope.data, (const char *)names.data,
            signature_of(endpoint, region, day, (const char *)message.data).text);
  bytes_free(&canonical);
  bytes_free(&names);
  bytes_free(&scope);
  bytes_free(&message);
}
