/* keys.h: relates operations to texts that Assay does not understand, such as a line of a log, by the names
 * of what they act on. */
#ifndef ASSAY_HARNESS_CHECK_KEYS_H
#define ASSAY_HARNESS_CHECK_KEYS_H

#include "base/containers/words.h"
#include "histories/histories.h"

/* Adds the operation's key, the keys of its steps or its paths, as a server sees them. A call that has none
 * of these adds the strings of its value. Skips those that `keys` has. */
void keys_add_of_operation(struct words *keys, const struct operation *operation);

/* Adds the strings and numbers in valid JSON, except the names of members. */
void keys_add_of_json(struct words *keys, struct text json);

/* Returns true if the text has the key, and not merely a longer name or number that begins with it. */
bool text_names_key(struct text text, const char *key);

#endif
