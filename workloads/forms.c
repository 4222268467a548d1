/* forms.c: tracks the operations that a file system does not support, or that the user leaves out.
 *
 * The form of an operation is the set of features that it uses: its kind, its options and, for a batch, the
 * forms of its items. A system that lacks one form lacks every superset of it, but may support the others:
 *
 *   lacks       create with parents
 *   also lacks  create with parents and overwrite;  batch [create with parents; set]
 *   may have    create;  create with overwrite;  mkdir with parents */
#include <string.h>

#include "workloads/generator.h"

#define KIND(kind) (UINT32_C(1) << (kind))
#define OPTION(index) (UINT32_C(1) << (OPERATION_KINDS + (index)))
#define NEEDED_KINDS (KIND(OPERATION_MKDIR) | KIND(OPERATION_CREATE) | KIND(OPERATION_STAT))

static const struct {
  const char *name;
  uint32_t kinds; /* The operations that take the option. */
} options[] = {
    {"parents", KIND(OPERATION_MKDIR) | KIND(OPERATION_CREATE)},
    {"exist_ok", KIND(OPERATION_MKDIR)},
    {"overwrite", KIND(OPERATION_CREATE)},
    {"recursive", KIND(OPERATION_DELETE)},
    {"if_version", KIND(OPERATION_SET)},
};
_Static_assert(OPERATION_KINDS + ARRAY_SIZE(options) <= 32, "each kind and option needs a bit");

uint32_t form_of(const struct arguments *operation) {
  const bool used[] = {operation->parents, operation->exist_ok, operation->overwrite, operation->recursive,
                       operation->has_if_version};
  _Static_assert(ARRAY_SIZE(used) == ARRAY_SIZE(options), "both lists have the same order");
  uint32_t form = KIND(operation->kind);
  for (size_t i = 0; i < ARRAY_SIZE(options); i++)
    if (used[i])
      form |= OPTION(i);
  for (size_t i = 0; i < operation->item_count; i++)
    form |= form_of(&operation->items[i]);
  return form;
}

bool workload_needs(const struct arguments *operation) {
  return (form_of(operation) & ~NEEDED_KINDS) == 0;
}

bool forms_cover(const struct bytes *forms, const struct arguments *operation) {
  return forms->size > 0 && forms_cover_form(forms, form_of(operation));
}

bool forms_cover_form(const struct bytes *forms, uint32_t form) {
  for (size_t at = 0; at < forms->size; at += sizeof form) {
    uint32_t lacking;
    memcpy(&lacking, forms->data + at, sizeof lacking);
    if ((form & lacking) == lacking)
      return true;
  }
  return false;
}

void forms_add(struct bytes *forms, uint32_t form) {
  if (!forms_cover_form(forms, form))
    bytes_append(forms, &form, sizeof form);
}

/* ---- Forms by name ---- */

static int refuse_name(const char *name, struct error *error) {
  struct bytes known = {0};
  for (enum operation_kind kind = 0; kind < OPERATION_KINDS; kind++)
    if (!(KIND(kind) & NEEDED_KINDS))
      bytes_append_format(&known, "%s, ", operation_name(kind));
  for (size_t i = 0; i < ARRAY_SIZE(options); i++)
    bytes_append_format(&known, "%s, ", options[i].name);
  error_set(
      error, ERR_BAD_INPUT,
      "--leave-out: unknown name '%s'; use %sor an operation with one of its options, as in mkdir:parents",
      shortened(shown(name), 60), (const char *)known.data);
  bytes_free(&known);
  return ERR_BAD_INPUT;
}

uint32_t form_named(const char *name) {
  const struct text first = text_make(name, strcspn(name, ":"));
  uint32_t form = 0;
  for (enum operation_kind kind = 0; kind < OPERATION_KINDS; kind++)
    if (text_equal(first, text_of(operation_name(kind))))
      form = KIND(kind);
  if (form != 0 && name[first.size] == '\0')
    return form;
  const char *option = form != 0 ? name + first.size + 1 : name;
  for (size_t i = 0; i < ARRAY_SIZE(options); i++)
    if (strcmp(option, options[i].name) == 0 && (form & ~options[i].kinds) == 0)
      return form | OPTION(i);
  return 0;
}

int forms_add_named(struct bytes *forms, const char *name, struct error *error) {
  const uint32_t form = form_named(name);
  if (form == 0)
    return refuse_name(name, error);
  if ((form & ~NEEDED_KINDS) == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--leave-out %s: every workload needs mkdir, create and stat; leave out only their "
                     "options, as in create:overwrite",
                     name);
  bytes_append(forms, &form, sizeof form);
  return 0;
}
