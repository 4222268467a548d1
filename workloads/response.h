/* response.h: one line from a client program (docs/reference/client-protocol.md), split into its members. */
#ifndef ASSAY_WORKLOADS_RESPONSE_H
#define ASSAY_WORKLOADS_RESPONSE_H

#include "histories/jscan.h"

struct parsed_response {
  struct jscan_string type;
  struct text value, error, node; /* JSON text; absent if the member is missing or null. */
  struct text paged, fatal;       /* Likewise. They count only from a built-in storage client. */
  int64_t client;                 /* -1 if the member is missing. */
};

/* Masks the secrets in `line`, and parses it. Returns false if it is not a JSON object. */
bool response_parse(char *line, struct parsed_response *response);

/* Returns true for a JSON string such as "n4" or "host:7000". A node that has joined is not in NODES. */
bool response_may_name_node(struct text json);

#endif
