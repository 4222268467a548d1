/* elements.h: small pieces of HTML that the server's pages and the self-contained ones share. These functions
 * escape their text arguments. */
#ifndef ASSAY_HARNESS_REPORT_ELEMENTS_H
#define ASSAY_HARNESS_REPORT_ELEMENTS_H

#include "harness/common/html.h"

/* Appends `text` percent-encoded, except for slashes. The result is safe in a path, a query argument and an
 * attribute. */
void url_append(struct bytes *out, const char *text);

/* Returns the CSS class that colours a state: "valid", "invalid", "running", "skipped", or "odd" for all
 * other states. */
const char *element_colour(const char *state);
void element_state(struct bytes *page, const char *state);

/* Returns true for a valid row that has "notes". element_state_of_row() marks its state with "note". */
bool element_is_weak_pass(const json_t *row);
void element_state_of_row(struct bytes *page, const json_t *row);

/* Appends one labelled figure inside a <dl class="facts">. Does nothing if `text` is NULL or "". */
void element_fact(struct bytes *page, const char *name, const char *text);

/* Returns a member in human-readable form, or NULL if it is missing. The result may point to `out`. */
const char *element_figure(const json_t *object, const char *member, char out[COUNT_TEXT_SIZE]);
/* Appends a JSON value as text: a string as it is, an array of strings with commas, and anything else as
 * JSON. */
void element_value(struct bytes *page, const json_t *value);

/* Appends a shell command that one click selects. Does nothing if it is NULL or "". */
void element_command(struct bytes *page, const char *purpose, const char *command);

/* Appends a link to `url` followed by the markup `after`, or only the text if `url` is NULL. The URL must be
 * one that Assay has built, and never one from a stored file. */
void element_link(struct bytes *page, const char *url, const char *after, const char *text);

#endif
