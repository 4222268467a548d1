/* split.h: splits the string of a key into the strings that were put or appended, if there is only one way to
 * do so:
 *
 *      "x 1 yx 3 yx 2 y"  =  "x 1 y" + "x 3 y" + "x 2 y" */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_SPLIT_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_SPLIT_H

#include "checker/objects/explain/explain.h"
#include "checker/objects/registers/pieces.h"

/* The calls that wrote one string. */
struct writers {
  uint32_t appends, puts; /* A cas counts as a put */
  uint32_t first, last;   /* The writers that began first and last */
  uint32_t done;          /* The writer that completed last */
};

struct vocabulary {
  struct writers *writers; /* Indexed by atom */
  struct piece *words;     /* The written strings with their atoms, sorted */
  uint32_t count;
};

struct split {
  uint32_t
      *atoms; /* NULL if the text cannot be split, or can be split in several ways. The caller frees it. */
  uint32_t count;
  uint32_t known; /* Length of the longest prefix of the text that consists of written strings */
};

/* Returns the string of an atom; null is the empty string. */
struct text split_text_of(const struct object_calls *part, uint32_t atom);

/* Lists the strings written by the calls invoked before the event `until`. */
struct vocabulary vocabulary_make(const struct reason *reason, uint32_t until, bool with_failed);
void vocabulary_free(struct vocabulary *vocabulary);

struct split split_make(const struct vocabulary *vocabulary, struct text text);
uint32_t split_count(const struct split *split, uint32_t atom);

/* Finds two pieces, each with a single writer, whose order real time rules out. Sets the calls in the order
 * of the pieces. */
bool split_find_disorder(const struct split *split, const struct vocabulary *vocabulary,
                         const struct call *calls, uint32_t *former, uint32_t *latter);

#endif
