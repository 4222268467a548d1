/* shape.h: tells a password from a name or a word of a message, where its place leaves that open. */
#ifndef ASSAY_BASE_SECRETS_SHAPE_H
#define ASSAY_BASE_SECRETS_SHAPE_H

#include "base/secrets/scan.h"

/* Returns true for Zq7vTk29xLmP, but not for a hash, a UUID, a path or a name such as Node1Data. */
bool shape_is_random(struct text value);

/* Returns true for a port or a numeric address, such as 6379 or 127.0.0.1:80:80. */
bool shape_is_address(struct text value);

/* Returns true for what a stack trace shows after password=, such as os.environ[ or self.word. */
bool shape_is_code(struct text value);

/* Returns true for a switch, or a default password that is also a common name. */
bool shape_is_well_known(struct text value);

/* Returns true for a word that messages put where a password could be, as in "AUTH failed". */
bool shape_is_message_word(struct text word);

/* Returns true if a word of the scanned text is part of a message, as in "secret: Permission denied", and
 * false if it stands alone, as in "password: sunflower". */
bool shape_is_prose(const struct scan *scan, struct text word);

#endif
