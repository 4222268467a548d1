#include "workloads/shapes.h"

#include <stdio.h>
#include <string.h>

#include "workloads/objects/objects.h"

static void add(struct shapes *shapes, struct shape shape) {
  assert(shapes->count < SHAPES_MAX && shape.form != 0);
  shapes->all[shapes->count++] = shape;
}

void shapes_add_calls(struct shapes *shapes, unsigned unsupported, const struct bytes *lacking) {
  const struct object_workload *objects = CONTAINER_OF(shapes->workload, struct object_workload, workload);
  for (size_t i = 0; objects->functions[i].name; i++) {
    const struct call_function *function = &objects->functions[i];
    if (unsupported >> i & 1)
      continue;
    struct shape shape = {
        .form = 1u << i, .need = SHAPE_NEEDS_OK, .is_conditional = function->is_conditional};
    snprintf(shape.name, sizeof shape.name, "%s", function->name);
    add(shapes, shape);
    for (size_t k = 0; function->variants && function->variants[k].phrase; k++) {
      shape = function->variants[k];
      shape.form = 1u << i | 1u << (MODEL_FUNCTIONS_MAX + k);
      if (!(unsupported & shape.omitted_by) && !forms_cover_form(lacking, shape.form))
        add(shapes, shape);
    }
  }
}

void shapes_add_operations(struct shapes *shapes, const struct bytes *lacking) {
  for (const char *const *name = shapes->workload->shapes; *name; name++) {
    struct shape shape = {.form = form_named(*name),
                          .need = strchr(*name, ':') ? SHAPE_OPTIONAL : SHAPE_NEEDS_OK,
                          .is_conditional = strcmp(*name, shapes->workload->conditional_shape) == 0};
    snprintf(shape.name, sizeof shape.name, "%s", *name);
    if (!forms_cover_form(lacking, shape.form))
      add(shapes, shape);
  }
}

uint32_t workload_form(const struct workload *workload, const struct arguments *request) {
  if (request->kind != OPERATION_CALL)
    return form_of(request);
  const int index = workload_function(workload, request->function);
  if (index < 0)
    return 0;
  const struct object_workload *objects = CONTAINER_OF(workload, struct object_workload, workload);
  const struct call_function *function = &objects->functions[index];
  const unsigned variants =
      function->variants ? function->variants_of(objects->key_of ? request->key : request->value) : 0;
  return 1u << index | variants << MODEL_FUNCTIONS_MAX;
}

uint32_t shape_named(const struct shapes *shapes, const char *name) {
  for (size_t i = 0; i < shapes->count; i++)
    if (strcmp(shapes->all[i].name, name) == 0)
      return 1u << i;
  return 0;
}

uint32_t shapes_of(const struct shapes *shapes, const struct arguments *request) {
  static const struct arguments batch = {.kind = OPERATION_BATCH}; /* Its items are no requests. */
  const uint32_t form = workload_form(shapes->workload, request->kind == OPERATION_BATCH ? &batch : request);
  uint32_t found = 0;
  for (size_t i = 0; i < shapes->count; i++)
    found |= (uint32_t)((form & shapes->all[i].form) == shapes->all[i].form) << i;
  return found;
}
