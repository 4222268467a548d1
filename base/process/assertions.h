/* assertions.h: the names that Assay's parts share for the assertions of a system under test
 * (docs/reference/assertions.md). */
#ifndef ASSAY_PROCESS_ASSERTIONS_H
#define ASSAY_PROCESS_ASSERTIONS_H

#include <string.h>

/* The variable that tells an SDK of Antithesis where to write. */
#define SDK_OUTPUT "ANTITHESIS_SDK_LOCAL_OUTPUT"
/* With that variable, the SDKs for Python and Java begin their standard output with this line and an empty
 * one. */
#define SDK_BANNER "Assertion output will be sent to: "
/* In the environment of a process that starts clients: the directory for their SDKs' files. */
#define CLIENT_SPOOL "ASSAY_SDK_DIRECTORY"

/* Begins a line that Assay adds to a log. A JSON object follows, with "time_ns", perhaps "client", and one
 * of:
 *
 *   "name", "type", "must_be_reached", "place" and "state", which is "declared", "reached" or "failed"; a
 *       failure also has "details", as text
 *   "unreadable": the beginning of a line that is not what an SDK writes
 *   "truncated": true, if further assertions were left out */
#define LOGGED_ASSERTION "assay: assertion "

/* Returns where a line of a log stops being the system's own text, or NULL. Such a rest may well have words
 * like "panic", and shows no error. */
static inline char *assertion_text_in(char *text) {
  char *logged = strstr(text, LOGGED_ASSERTION), *banner = strstr(text, SDK_BANNER);
  return logged && (!banner || logged < banner) ? logged : banner;
}

#endif
