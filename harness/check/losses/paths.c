/* paths.c: counts the losses of a file system. */
#include <string.h>

#include "harness/check/losses/ledger.h"

/* Returns the parent of a path, or an empty text if the parent is the root. */
static struct text parent_of(struct text path) {
  const char *slash = path.data ? memrchr(path.data, '/', path.size) : NULL;
  return text_make(path.data, slash ? (size_t)(slash - path.data) : 0);
}

static struct object *record_making(struct losses *losses, struct text path,
                                    const struct operation *operation) {
  struct object *object = ledger_object(losses, path);
  raise_to(&object->may_make, end_of(operation));
  object->certainly_made |= operation->outcome == OUTCOME_OK;
  if (is_settled(losses, operation))
    raise_to(&object->made, start_of(operation));
  return object;
}

static void record_removal(struct losses *losses, struct text path, const struct operation *operation) {
  struct object *object = ledger_object(losses, path);
  raise_to(&object->may_remove, end_of(operation));
  if (is_settled(losses, operation))
    raise_to(&object->removed, start_of(operation));
}

/* Records one mutation. `change` is the operation's own arguments, or one item of its batch. */
static void take_change(struct losses *losses, const struct arguments *change,
                        const struct operation *operation) {
  for (size_t i = 0; i < change->item_count; i++)
    take_change(losses, &change->items[i], operation);
  if (change->kind == OPERATION_MKDIR || change->kind == OPERATION_CREATE) {
    record_making(losses, change->path, operation);
    for (struct text path = parent_of(change->path); change->parents && path.size > 0; path = parent_of(path))
      record_making(losses, path, operation);
  }
  if (change->kind == OPERATION_DELETE || change->kind == OPERATION_RENAME)
    record_removal(losses, change->path, operation);
  if (change->kind == OPERATION_RENAME) {
    struct object *object = record_making(losses, change->destination, operation);
    raise_to(&object->may_move_here, end_of(operation));
    object->certainly_moved_here |= operation->outcome == OUTCOME_OK;
  }
  if (change->kind == OPERATION_SET) {
    struct object *object = ledger_object(losses, change->path);
    ledger_write(ledger_item_named(losses, object, change->value, change->value), operation);
    if (is_settled(losses, operation))
      raise_to(&object->written, start_of(operation));
  }
}

static void take_listing(struct losses *losses, struct text directory, const struct answer *answer) {
  ledger_object(losses, directory)->listings++;
  for (size_t i = 0; i < answer->entry_count; i++) {
    bytes_clear(&losses->scratch);
    bytes_append(&losses->scratch, directory.data, is(directory, "/") ? 0 : directory.size);
    bytes_append_u8(&losses->scratch, '/');
    bytes_append(&losses->scratch, answer->entries[i].name.data, answer->entries[i].name.size);
    struct object *child = ledger_object(losses, text_of_bytes(&losses->scratch));
    child->listed++;
    child->present = true;
  }
}

static void take_final_path(struct losses *losses, const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  const struct answer *answer = operation->answer;
  const bool ok = operation->outcome == OUTCOME_OK;
  if (args->kind == OPERATION_LIST && ok && answer->seen & SEEN_ENTRIES)
    take_listing(losses, args->path, answer);
  if (args->kind != OPERATION_STAT || is(args->path, "/"))
    return;
  struct object *object = ledger_object(losses, args->path);
  object->present |= ok;
  object->absent |= answer->code == ANSWER_NOT_FOUND || answer->code == ANSWER_NOT_DIRECTORY;
  if (ok && answer->seen & SEEN_VALUE)
    ledger_item_named(losses, object, answer->value, answer->value)->seen++;
}

/* Returns the path's state together with the effects of its ancestors on it. */
static struct object with_ancestors(const struct losses *losses, const struct object *object) {
  struct object all = *object;
  const struct object *child = object;
  for (struct text path = parent_of(text_of(object->name)); path.size > 0; path = parent_of(path)) {
    const struct object *parent = ledger_find(losses, path);
    if (parent) {
      raise_to(&all.may_remove, parent->may_remove);
      raise_to(&all.may_make, parent->may_move_here);
      all.certainly_made |= parent->certainly_moved_here;
      all.absent |= parent->absent || (child ? child->listed : 0) < parent->listings;
    }
    child = parent;
  }
  return all;
}

/* Returns true if a final stat shows a value that an acknowledged set of the same inode had overwritten. */
static bool has_stale_value(const struct losses *losses, const struct object *path) {
  if (path->written <= path->may_remove || path->written <= path->may_make)
    return false;
  for (const struct item *item = ledger_item_at(losses, path->first_item); item;
       item = ledger_item_at(losses, item->next))
    if (item->seen > 0 && item->may_write < path->written)
      return true;
  return false;
}

static void count_path(struct losses *losses, const struct object *object) {
  const struct object path = with_ancestors(losses, object);
  const bool must_exist = path.made > path.may_remove || path.written > path.may_remove;
  const bool must_not_exist = path.removed > path.may_make;
  losses->acknowledged += path.made || path.removed || path.written;
  losses->lost_at_some_nodes +=
      (must_exist || must_not_exist) && path.present && path.absent && path.may_make != 0;
  if (path.present && path.may_make == 0)
    ledger_count(losses, UNEXPECTED, object, NULL);
  else if ((must_exist && path.absent) || (must_not_exist && path.present) || has_stale_value(losses, &path))
    ledger_count(losses, LOST, object, NULL);
  else if (path.present && !path.certainly_made)
    ledger_count(losses, RECOVERED, object, NULL);
}

void losses_count_paths(struct losses *losses) {
  for (size_t i = 0; i < losses->history->count; i++) {
    const struct operation *operation = &losses->history->operations[i];
    if (operation->outcome != OUTCOME_FAIL)
      take_change(losses, operation->arguments, operation);
    if (operation->outcome != OUTCOME_INFO && is_final(losses, operation))
      take_final_path(losses, operation);
  }
  for (size_t i = 0; i < losses->object_count; i++)
    count_path(losses, &losses->objects[i]);
}
