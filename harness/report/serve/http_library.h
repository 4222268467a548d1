/* http_library.h: loads libmicrohttpd when `assay serve` starts.
 *
 * It depends on GnuTLS and seven more libraries. Linking it would make every other command load them too,
 * which takes longer than checking a small history. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_HTTP_LIBRARY_H
#define ASSAY_HARNESS_REPORT_SERVE_HTTP_LIBRARY_H

#include <microhttpd.h>

#include "base/error.h"

#define HTTP_FUNCTIONS(X)                                                                                    \
  X(add_response_header)                                                                                     \
  X(create_response_from_buffer)                                                                             \
  X(create_response_from_callback)                                                                           \
  X(create_response_from_fd64)                                                                               \
  X(destroy_response)                                                                                        \
  X(get_connection_values)                                                                                   \
  X(lookup_connection_value)                                                                                 \
  X(queue_response)                                                                                          \
  X(start_daemon)                                                                                            \
  X(stop_daemon)

/* The functions of the library, without their prefix MHD_. They are set by http_library_load(). */
extern struct http_library {
#define DECLARE(name) __typeof__(MHD_##name) *(name);
  HTTP_FUNCTIONS(DECLARE)
#undef DECLARE
} mhd;

/* Returns ERR_NOT_FOUND if the library is not installed. */
int http_library_load(struct error *error);

#endif
