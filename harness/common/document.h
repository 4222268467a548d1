/* document.h: reads and writes JSON documents, and formats numbers in human-readable form. */
#ifndef ASSAY_HARNESS_COMMON_DOCUMENT_H
#define ASSAY_HARNESS_COMMON_DOCUMENT_H

#include <jansson.h>
#include <stdint.h>

#include "base/base.h"

/* Maximum size of a document that can be read, in bytes. */
#define DOCUMENT_MAX_SIZE ((size_t)32 << 20)

/* Writes the document with indentation. The file is replaced atomically (file_replace). */
int document_write(const char *path, const json_t *document, struct error *error);

/* Reads a document, which the caller must json_decref(). On failure, returns NULL and sets an error that
 * names the file and, for invalid JSON, the line. */
json_t *document_read(const char *path, struct error *error);

/* Like document_write() and document_read(), for the file `name` in `directory`. If the name has a format
 * (base/formats/formats.h), writing adds its number to `document`, and reading upgrades it. */
int document_write_in(const char *directory, const char *name, json_t *document, struct error *error);
json_t *document_read_in(const char *directory, const char *name, struct error *error);

/* Each of these returns the value of a member, or `otherwise` if the member is missing or has another type.
 * document_number() accepts an integer too. */
int64_t document_integer(const json_t *object, const char *member, int64_t otherwise);
double document_number(const json_t *object, const char *member, double otherwise);
bool document_boolean(const json_t *object, const char *member, bool otherwise);
const char *document_string(const json_t *object, const char *member, const char *otherwise);

/* Returns true if the member is the string `value`. */
bool document_is(const json_t *object, const char *member, const char *value);
/* Returns true if the array has this string. */
bool document_lists(const json_t *array, const char *text);

/* Sets a member to an integer of any type. */
#define document_set(object, member, value)                                                                  \
  json_object_set_new(object, member, json_integer((json_int_t)(value)))

/* Returns a JSON string for text that may be truncated in the middle of a character or contain invalid
 * UTF-8. */
json_t *document_text(const char *text);

/* Prints `object` on one line of standard output and flushes. Takes ownership of `object`. */
void document_print(json_t *object);

/* Formats a count with spaces between groups of three digits ("1 234 567"). Returns `out`. */
#define COUNT_TEXT_SIZE 32
const char *count_text(int64_t count, char out[COUNT_TEXT_SIZE]);
#define COUNT_TEXT(count)                                                                                    \
  count_text(count, (char[COUNT_TEXT_SIZE]){0}) /* Valid until the end of the block                          \
                                                 */

/* Formats a count with a regular noun: "1 node", "2 processes". */
struct quantity {
  char text[2 * COUNT_TEXT_SIZE];
};
struct quantity quantity_of(int64_t count, const char *noun);

/* Formats a duration in a suitable unit ("830 µs", "4.21 ms", "12.3 s"). Returns `out`. */
const char *duration_text(int64_t duration_ns, char out[COUNT_TEXT_SIZE]);

/* Returns a JSON string such as "2026-12-24T02:57:23Z". */
json_t *document_time(int64_t since_epoch_s);

/* Formats a size in a suitable unit ("830 B", "4.2 MiB"). Returns `out`. */
const char *size_text(uint64_t bytes, char out[COUNT_TEXT_SIZE]);

/* Formats the value of a JSON member in human-readable form and returns `out`. The member's name decides
 * whether the value is a duration ("…_ns", "…_us", "…_ms", "…seconds"), a size ("…bytes"), an operation count
 * ("operations", "ok", "fail", "info") or a plain number. */
const char *figure_text(const char *member, const json_t *number, char out[COUNT_TEXT_SIZE]);

#endif
