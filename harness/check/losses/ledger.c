#include "harness/check/losses/ledger.h"

#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"

#define EXAMPLES_MAX 5

const char *const finding_names[FINDINGS] = {"lost", "duplicated", "unexpected", "recovered", "missing"};

struct object *ledger_find(const struct losses *losses, struct text name) {
  const struct slot *slot =
      hash_table_find(&losses->object_slots, sizeof *slot, checksum(name.data, name.size));
  return slot ? &losses->objects[slot->index - 1] : NULL;
}

struct object *ledger_object(struct losses *losses, struct text name) {
  if (!name.data)
    name = text_of("null");
  struct slot *slot = hash_table_add(&losses->object_slots, sizeof *slot, checksum(name.data, name.size));
  if (slot->index == 0) {
    ARRAY_MAKE_ROOM(losses->objects, losses->object_count, losses->object_capacity);
    char *copy = memcpy(xcalloc(name.size + (size_t)1, 1), name.data, name.size);
    losses->objects[losses->object_count++] = (struct object){.hash = slot->hash, .name = copy};
    slot->index = (uint32_t)losses->object_count;
  }
  return &losses->objects[slot->index - 1];
}

struct item *ledger_item_named(struct losses *losses, struct object *object, struct text identity,
                               struct text value) {
  const uint64_t hash = checksum_fold(object->hash, identity.data, identity.size);
  struct slot *slot = hash_table_add(&losses->item_slots, sizeof *slot, hash);
  if (slot->index == 0) {
    ARRAY_MAKE_ROOM(losses->items, losses->item_count, losses->item_capacity);
    losses->items[losses->item_count++] = (struct item){.value = value};
    slot->index = (uint32_t)losses->item_count;
    *(object->last_item ? &losses->items[object->last_item - 1].next : &object->first_item) = slot->index;
    object->last_item = slot->index;
  }
  return &losses->items[slot->index - 1];
}

struct item *ledger_item(struct losses *losses, struct object *object, struct text value) {
  if (is_null(value) || (losses->key_value && is(value, "\"\"")) ||
      (losses->initial.data && canonical_equal(value, losses->initial)))
    value = text_of("null");
  bytes_clear(&losses->scratch);
  canonical_append(value, &losses->scratch);
  struct text identity = text_of_bytes(&losses->scratch);
  if (losses->key_value && identity.data[0] == '"') /* this model compares texts, so 17 equals "17" */
    identity = text_make(identity.data + 1, identity.size - 2);
  return ledger_item_named(losses, object, identity, value);
}

struct item *ledger_item_at(const struct losses *losses, uint32_t index) {
  return index ? &losses->items[index - 1] : NULL;
}

void ledger_write(struct item *item, const struct operation *operation) {
  if (operation->outcome == OUTCOME_FAIL)
    return;
  item->writes++;
  raise_to(&item->may_write, end_of(operation));
  if (operation->outcome == OUTCOME_OK && item->acknowledged_at == 0)
    item->acknowledged_at = end_of(operation);
}

json_t *ledger_parse(struct text text) {
  json_t *value = json_loadb(text.data, text.size, JSON_DECODE_ANY, NULL);
  return value ? value : json_stringn(text.data, text.size);
}

void ledger_add_example(struct losses *losses, enum finding finding, const struct object *object,
                        const struct item *item) {
  json_t *examples = json_object_get(losses->examples, finding_names[finding]);
  if (!examples) {
    examples = json_array();
    json_object_set_new(losses->examples, finding_names[finding], examples);
  }
  if (json_array_size(examples) == EXAMPLES_MAX)
    return;
  if (losses->marked_from != 0) { /* A number of jansson's can differ from its text. */
    json_array_append_new(examples,
                          json_pack("[ss%]", object->name, item->value.data, (size_t)item->value.size));
    return;
  }
  json_array_append_new(examples, item ? json_pack("{s:o?, s:o?}", "key", ledger_parse(text_of(object->name)),
                                                   "value", ledger_parse(item->value))
                                       : json_pack("{s:s}", "path", object->name));
}

void ledger_count(struct losses *losses, enum finding finding, const struct object *object,
                  const struct item *item) {
  losses->counts[finding]++;
  ledger_add_example(losses, finding, object, item);
}
