/* records.h: reads histories with one record per operation, which has its call time and its return time:
 *
 *   {"ClientId":0,"Input":{"Op":"get","Key":"x"},"Call":7,"Output":{"Value":"a"},"Return":9}
 *
 * Porcupine's Operation has this form, but leaves the request and the response to each user. */
#ifndef ASSAY_HISTORIES_RECORDS_RECORDS_H
#define ASSAY_HISTORIES_RECORDS_RECORDS_H

#include "histories/dialect/fields.h"
#include "histories/foreign/foreign.h"

/* Returns true if an object that was read with NAMES_OF_RECORDS has the times of a record and a function or
 * request. */
bool fields_are_record(const struct fields *fields);
/* Also returns true for one that lacks a part, so that it is reported and not skipped. */
bool fields_may_be_record(const struct fields *fields);

/* Examines JSON lines up to the first operation. Returns FORMAT_ETCD or FORMAT_RECORDS if it is a record,
 * FORMAT_LINES if it is an invocation, and FORMAT_ANY if there is none. */
enum history_format records_recognise(struct text lines, const struct name_map *members);
/* The same for one line that a sentinel follows. `fields` is scratch space, and remembers the names. */
enum history_format records_recognise_line(struct text line, const struct name_map *members,
                                           struct fields *fields);

/* The reader passes each record to the parser at once. The first problem becomes the parser's error, after
 * which records are ignored. A line must be followed by a sentinel (jscan.h). */
struct record_reader *records_open(struct parser *parser, const struct read_options *options);
void records_add(struct record_reader *reader, struct text line, struct text_place place);
/* Returns false, and does nothing, unless the line is valid JSON and clearly a record. */
bool records_add_if_plain(struct record_reader *reader, struct text line, struct text_place place);
int records_finish(struct record_reader *reader, struct foreign *foreign);
void records_close(struct record_reader *reader); /* Accepts NULL */

#endif
