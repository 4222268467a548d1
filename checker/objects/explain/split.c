#include "checker/objects/explain/split.h"

#include <stdlib.h>

struct text split_text_of(const struct object_calls *part, uint32_t atom) {
  return atom == ATOM_NULL ? text_of("") : atoms_text(part->atoms, atom);
}

struct vocabulary vocabulary_make(const struct reason *reason, uint32_t until, bool with_failed) {
  const struct object_calls *part = reason->part;
  struct vocabulary vocabulary = {.writers = xcalloc(part->atoms->count, sizeof *vocabulary.writers),
                                  .words = xmalloc((part->count + (size_t)1) * sizeof *vocabulary.words)};
  for (uint32_t i = 0; i < part->count && part->calls[i].invoke < until; i++) {
    const uint32_t atom = call_written(reason->model, part, i);
    if (split_text_of(part, atom).size == 0 || (part->calls[i].outcome == OUTCOME_FAIL && !with_failed))
      continue;
    struct writers *writers = &vocabulary.writers[atom];
    if (writers->appends + writers->puts == 0) {
      vocabulary.words[vocabulary.count++] = (struct piece){split_text_of(part, atom), atom};
      writers->first = writers->done = i;
    }
    if (part->calls[i].complete > part->calls[writers->done].complete)
      writers->done = i;
    *(reason_is(reason, i, "append") ? &writers->appends : &writers->puts) += 1;
    writers->last = i;
  }
  pieces_sort(vocabulary.words, vocabulary.count);
  return vocabulary;
}

void vocabulary_free(struct vocabulary *vocabulary) {
  free(vocabulary->writers);
  free(vocabulary->words);
}

struct split split_make(const struct vocabulary *vocabulary, struct text text) {
  struct split split = {0};
  struct step {
    uint32_t from, atom;
    uint8_t ways; /* Number of ways to reach this offset; 2 means two or more */
  } *steps = xcalloc(text.size + (size_t)1, sizeof *steps);
  steps[0].ways = 1;
  for (uint32_t at = 0; at < text.size; at++) {
    if (steps[at].ways == 0)
      continue;
    split.known = at;
    const struct text rest = text_make(text.data + at, text.size - at);
    uint32_t size = 0;
    for (const struct piece *word;
         (word = pieces_find(vocabulary->words, vocabulary->count, rest, size + 1));) {
      const uint32_t atom = word->number;
      size = word->text.size;
      if (at > 0 && vocabulary->writers[atom].appends == 0)
        continue;
      struct step *next = &steps[at + size];
      const unsigned ways = next->ways + steps[at].ways;
      *next = (struct step){at, atom, ways > 2 ? 2 : (uint8_t)ways};
    }
  }
  if (steps[text.size].ways > 0)
    split.known = text.size;
  if (steps[text.size].ways == 1) {
    for (uint32_t at = text.size; at > 0; at = steps[at].from)
      split.count++;
    split.atoms = xmalloc((split.count + (size_t)1) * sizeof *split.atoms);
    for (uint32_t at = text.size, i = split.count; at > 0; at = steps[at].from)
      split.atoms[--i] = steps[at].atom;
  }
  free(steps);
  return split;
}

uint32_t split_count(const struct split *split, uint32_t atom) {
  uint32_t count = 0;
  for (uint32_t i = 0; i < split->count; i++)
    count += split->atoms[i] == atom;
  return count;
}

bool split_find_disorder(const struct split *split, const struct vocabulary *vocabulary,
                         const struct call *calls, uint32_t *former, uint32_t *latter) {
  *former = NONE; /* Among the writers of the pieces so far, the one that began last */
  for (uint32_t i = 0; i < split->count; i++) {
    const struct writers *writers = &vocabulary->writers[split->atoms[i]];
    if (writers->first != writers->last)
      continue;
    *latter = writers->first;
    if (*former != NONE && calls[*latter].complete < calls[*former].invoke)
      return true;
    if (*former == NONE || calls[*latter].invoke > calls[*former].invoke)
      *former = *latter;
  }
  return false;
}
