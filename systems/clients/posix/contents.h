/* contents.h: converts between a number and the bytes of a file. The number also decides the size, so a file
 * that is truncated, padded or mixed with another stands for no number. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_CONTENTS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_CONTENTS_H

#include <stdbool.h>
#include <stdint.h>

#define CONTENTS_JSON_SIZE 96

/* Returns false, with errno, on failure. */
bool contents_write(int file, int64_t number);

/* Stores as JSON the number, "" for an empty file, or a description of other bytes. Returns false, with
 * errno, on failure. */
bool contents_read(int file, char json[CONTENTS_JSON_SIZE]);

/* Appends a record with one write(). Returns false, with errno, on failure. */
bool records_append(int file, int64_t number);

/* Returns a JSON list of the numbers of all whole records, followed by a description of any other bytes. The
 * caller frees it. Returns NULL, with errno, on failure. */
char *records_read(int file);

#endif
