/* site.h: maps an HTTP request to its response, without any socket I/O. docs/how-to/browse.md
 * lists the URLs. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_SITE_H
#define ASSAY_HARNESS_REPORT_SERVE_SITE_H

#include "harness/report/serve/catalogue.h"
#include "harness/report/serve/download.h"

struct site {
  struct root roots[2];
  size_t root_count;
  struct catalogue *catalogue;
  /* True if the server listens on loopback. A request whose Host header is not localhost or a loopback
   * address is then refused, because it may come from a page whose own name was made to resolve to this
   * machine (DNS rebinding). */
  bool loopback;
  atomic_bool stopping;
};

struct site_request {
  const char *method, *path; /* the path is already percent-decoded */
  const char *host;          /* the Host header; NULL if it is missing */
  const json_t *arguments;   /* the URL's query, as an object of strings */
};

struct site_answer {
  unsigned status;
  const char *type, *policy; /* static strings for Content-Type and Content-Security-Policy */
  char attachment[256];      /* sanitised file name for a download; "" to display inline */
  struct bytes location;     /* NUL-terminated target of a redirect */
  /* The body is exactly one of `download`, `fd` and `body`. */
  struct download *download;
  int fd; /* -1 if unused */
  uint64_t fd_size;
  struct bytes body;
};

/* Fills in the response to a request, which the caller frees with site_answer_free(). It always produces a
 * response and is thread-safe. */
void site_answer(struct site *site, const struct site_request *request, struct site_answer *answer);
void site_answer_free(struct site_answer *answer);

#endif
