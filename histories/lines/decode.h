/* decode.h: decodes arguments and results from JSON. */
#ifndef ASSAY_HISTORIES_LINES_DECODE_H
#define ASSAY_HISTORIES_LINES_DECODE_H

#include "histories/histories.h"
#include "histories/jscan.h"
#include "histories/lines/scan.h"

/* The state of decoding: the scanner, the history that stores strings and lists, and scratch buffers. */
struct decoder {
  struct jscan json;
  struct history *history;
  struct bytes scratch;
  struct bytes string; /* Buffer for an unescaped string */
};

/* The decode functions read the next value. On failure they return false and set json.problem. Unknown
 * members are skipped unless json.strict is set, and null counts as absent. `arguments` and `answer` must be
 * zeroed. */
bool decode_arguments(struct decoder *decoder, enum operation_kind kind, struct arguments *arguments);
/* Decodes {"f": …, "value": {…}} into `item`, which is a struct arguments. */
bool decode_batch_item(struct decoder *decoder, void *item);
/* Decodes a result. `request` has the operation's arguments, which matter only for a batch. */
bool decode_answer(struct decoder *decoder, enum operation_kind kind, const struct arguments *request,
                   struct answer *answer);
/* Decodes the `error` member of a completion: {"code": …, "version": …, "at": …}, or just the code. An
 * unknown code becomes ANSWER_OTHER. If the value has no code, answer->code is set to ANSWER_OK. */
bool decode_error(struct decoder *decoder, struct answer *answer);

/* Clears the members of a failure that do not apply to its error code or its operation. */
void decode_drop_unrelated(struct answer *failure, enum operation_kind kind);

/* Returns the error code with this name, or ANSWER_OTHER if it is unknown. */
enum answer_code decode_code(struct text name);

/* Copies the items in `scratch` into an array that the history owns. */
void *decoder_keep(struct decoder *decoder, size_t item_size, size_t *count);

bool decode_text(struct decoder *decoder, struct text *text);
/* Unescapes an already scanned string and interns it in the history. */
struct text decode_string(struct decoder *decoder, const struct jscan_string *string);

/* How a member's value is stored: by special code in the reader and writer, or as a plain field of this
 * type. */
enum member_type { MEMBER_CUSTOM, MEMBER_NUMBER, MEMBER_FLAG, MEMBER_TEXT };

/* Describes a member: its name as written in a line, `"name":`, and its bit. */
struct json_member {
  char quoted[SCAN_SIZE];
  unsigned size; /* Length of `quoted` */
  unsigned bit;
  enum member_type type;
  size_t offset; /* Offset of a plain field in the decoded struct */
};

#define MEMBER(literal, bit)                                                                                 \
  { "\"" literal "\":", sizeof(literal) + 2, bit, MEMBER_CUSTOM, 0 }
#define MEMBER_KEPT(literal, bit, type, structure, member)                                                   \
  { "\"" literal "\":", sizeof(literal) + 2, bit, type, offsetof(structure, member) }

/* The members of arguments and of results, in the order in which they are written. The bits of a result are
 * those of `seen`. */
extern const struct json_member argument_names[13], answer_names[12];

/* The state of reading an object's members. */
struct json_members {
  const struct json_member *list;
  size_t count;
  unsigned known;   /* Bits of the members that are valid here */
  unsigned present; /* Bits of the members read so far */
  unsigned nulls;   /* Bits of the members that were null */
  bool has_unknown; /* True if a member that is not valid here was skipped */
  /* Index at which to start looking for the next member, because they usually come in order */
  size_t expected;
};

#define MEMBERS(array, bits)                                                                                 \
  { .list = (array), .count = ARRAY_SIZE(array), .known = (bits) }

/* Advances to the next non-null member whose bit is in `known`, and returns that bit. Returns 0 at the end of
 * the object, or on an error such as a duplicate key, which sets json->problem. */
unsigned members_next(struct jscan *json, struct json_members *members);

#endif
