/* contents.h: converts between a number and the bytes of a file. The number also decides the size, so a file
 * that is truncated, padded or mixed with another stands for no number. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_CONTENTS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_CONTENTS_H

#include <jansson.h>
#include <stdbool.h>

/* Returns false, with errno, on failure. */
bool contents_write(int file, json_int_t number);

/* Returns the number, "" for an empty file, or a description of other bytes. Returns NULL, with errno, on failure. */
json_t *contents_read(int file);

#endif
