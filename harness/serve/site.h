/* site.h: from a request to its answer, without a socket. docs/serve.md lists the URLs. */
#ifndef ASSAY_HARNESS_SERVE_SITE_H
#define ASSAY_HARNESS_SERVE_SITE_H

#include "harness/serve/catalogue.h"
#include "harness/serve/download.h"

struct site {
  struct root roots[2];
  size_t root_count;
  struct catalogue *catalogue;
  /* It listens on loopback: a request for any other host comes from a page that had its own name resolved to
   * this machine (DNS rebinding), and is refused. */
  bool loopback;
  atomic_bool stopping;
};

struct site_request {
  const char *method, *path; /* the path is decoded */
  const char *host;          /* NULL: none was named */
  const json_t *arguments;   /* an object of strings */
};

struct site_answer {
  unsigned status;
  const char *type, *policy; /* Content-Type, Content-Security-Policy; static */
  char attachment[256];      /* the name to save it under, in harmless characters; "": it is shown */
  struct bytes location;     /* of a redirection, with its end */
  /* The body is one of these three. */
  struct download *download;
  int fd; /* -1: none */
  uint64_t fd_size;
  struct bytes body;
};

/* Any thread may ask, and each gets an answer, to site_answer_free(). */
void site_answer(struct site *site, const struct site_request *request, struct site_answer *answer);
void site_answer_free(struct site_answer *answer);

#endif
