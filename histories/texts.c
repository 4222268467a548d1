#include "histories/texts.h"

#include <stdlib.h>

#include "base/pages.h"
#include "histories/arena.h"
#include "histories/hash.h"

/* Texts that differ only in their last byte get adjacent slots. Recorders usually count their values up, so
 * this avoids most cache misses. */
static uint32_t hash_text(const char *data, size_t size) {
  return size == 0 ? 0 : (uint32_t)hash_bytes(data, size - 1) + (unsigned char)data[size - 1];
}

static void set_capacity(struct numbered_texts *texts, size_t capacity) {
  const size_t size = sizeof *texts->texts;
  texts->texts = pages_resize(texts->texts, texts->capacity * size, capacity * size);
  texts->capacity = capacity;
}

static void free_slots(struct numbered_texts *texts) {
  pages_free(texts->slots, texts->slot_count * sizeof *texts->slots);
  free(texts->recent);
  texts->slots = texts->recent = NULL;
}

static void insert(struct text_slot *slots, size_t slot_count, struct text_slot slot) {
  size_t at = slot.hash & (slot_count - 1);
  while (slots[at].number != 0)
    at = (at + 1) & (slot_count - 1);
  slots[at] = slot;
}

static void build_slots(struct numbered_texts *texts) {
  size_t slot_count = texts->slot_count ? texts->slot_count : 64;
  while (slot_count / 2 <= texts->count)
    slot_count *= 2;
  struct text_slot *slots = pages_take(slot_count * sizeof *slots);
  /* In the order of the old slots, the new ones are written almost sequentially. */
  for (size_t i = 0; i < texts->slot_count; i++)
    if (texts->slots[i].number != 0)
      insert(slots, slot_count, texts->slots[i]);
  for (uint32_t number = 1; texts->slot_count == 0 && number <= texts->count; number++)
    insert(slots, slot_count,
           (struct text_slot){hash_text(texts->texts[number].data, texts->texts[number].size), number});
  free_slots(texts);
  texts->slots = slots;
  texts->slot_count = slot_count;
  if (slot_count > 2 * RECENT_TEXTS)
    texts->recent = xcalloc(RECENT_TEXTS, sizeof *texts->recent);
  set_capacity(texts, slot_count / 2 + 1);
}

static inline bool holds(const struct numbered_texts *texts, struct text_slot slot, uint32_t hash,
                         const char *data, size_t size) {
  const struct text *text = &texts->texts[slot.number];
  return slot.hash == hash && slot.number != 0 && text->size == size && !bytes_differ(text->data, data, size);
}

/* Returns the slot of these bytes, or the free slot in which to insert them. */
static struct text_slot *probe(const struct numbered_texts *texts, uint32_t hash, const char *data,
                               size_t size) {
  size_t at = hash & (texts->slot_count - 1);
  while (texts->slots[at].number != 0 && !holds(texts, texts->slots[at], hash, data, size))
    at = (at + 1) & (texts->slot_count - 1);
  return &texts->slots[at];
}

static struct text_slot *find_or_add(struct history *history, uint32_t hash, const char *data, size_t size) {
  struct numbered_texts *texts = &history->arena->texts;
  if (texts->slot_count / 2 <= texts->count)
    build_slots(texts);
  struct text_slot *slot = probe(texts, hash, data, size);
  if (slot->number == 0) {
    assert(texts->count < NUMBER_OF_PART - 1);
    struct text text = history_copy_text(history, data, size);
    history->text_count = ++texts->count;
    text.number = texts->count | texts->mark;
    texts->texts[texts->count] = text;
    *slot = (struct text_slot){hash, texts->count};
  }
  return slot;
}

struct text history_text(struct history *history, const char *data, size_t size) {
  if (!data)
    return (struct text){0};
  struct numbered_texts *texts = &history->arena->texts;
  const uint32_t hash = hash_text(data, size);
  struct text_slot slot = {0};
  if (texts->recent)
    slot = texts->recent[hash % RECENT_TEXTS];
  if (!texts->recent || !holds(texts, slot, hash, data, size)) {
    slot = *find_or_add(history, hash, data, size);
    if (texts->recent)
      texts->recent[hash % RECENT_TEXTS] = slot;
  }
  return texts->texts[slot.number];
}

const struct text *history_texts(const struct history *history) {
  return history->arena->texts.texts;
}

void numbered_texts_trim(struct numbered_texts *texts) {
  free_slots(texts);
  texts->slot_count = 0;
  set_capacity(texts, texts->count + (size_t)1);
}

void numbered_texts_free(struct numbered_texts *texts) {
  free_slots(texts);
  pages_free(texts->texts, texts->capacity * sizeof *texts->texts);
}
