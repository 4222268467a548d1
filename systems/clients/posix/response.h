/* response.h: the result of one request. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_RESPONSE_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_RESPONSE_H

#include "base/base.h"
#include "systems/clients/posix/contents.h"

struct response {
  const char *type;
  char json[CONTENTS_JSON_SIZE]; /* The value or the error */
  bool is_unchecked;
  bool is_paged; /* A listing of several pages was checked. */
  char *list;    /* Replaces `json` unless it is NULL. The receiver frees it. */
};

static inline struct response ok(const char *json) {
  struct response response = {"ok"};
  stpcpy(response.json, json);
  return response;
}

static inline bool is_ok(const struct response *response) {
  return strcmp(response->type, "ok") == 0;
}

static inline struct response step_failure(const char *step) {
  struct response response = {"fail", .is_unchecked = true};
  snprintf(response.json, sizeof response.json, "\"%s%s\"", step, strerrorname_np(errno) ?: "unknown error");
  return response;
}

static inline struct response step_unknown(const char *step) {
  struct response response = step_failure(step);
  response.type = "info";
  return response;
}

#endif
