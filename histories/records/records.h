/* records.h: reads histories with one record per operation, which has its call time and its return time:
 *
 *   {"ClientId":0,"Input":{"Op":"get","Key":"x"},"Call":7,"Output":{"Value":"a"},"Return":9}
 *
 * Porcupine's Operation has this form, but leaves the request and the response to each user. */
#ifndef ASSAY_HISTORIES_RECORDS_RECORDS_H
#define ASSAY_HISTORIES_RECORDS_RECORDS_H

#include "histories/dialect/fields.h"
#include "histories/foreign/foreign.h"

/* Returns true if an object that was read with NAMES_OF_RECORDS has a call time and a function or request. */
bool fields_are_record(const struct fields *fields);

/* Examines JSON lines up to the first operation. Returns FORMAT_ETCD or FORMAT_RECORDS if it is a record, and
 * otherwise FORMAT_ANY. */
enum history_format records_recognise(struct text lines, const struct name_map *members);
/* Returns true if the first lines of a file show that records_recognise() returns FORMAT_ANY for all of it.
 */
bool records_are_ruled_out(struct text lines, const struct name_map *members);

/* Replaces the records in `foreign` with invocations and completions that have our names. */
int records_translate(const char *name, const struct read_options *options, struct foreign *foreign,
                      struct error *error);

#endif
