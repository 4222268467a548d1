#include "systems/clients/s3/xml.h"

#include <ctype.h>
#include <expat.h>

#define DEPTH_MAX 8 /* Deeper elements are skipped. */

struct tree_builder {
  json_t *open[DEPTH_MAX];
  size_t depth;
  struct bytes text;
};

static void on_start(void *context, const char *name, const char **attributes) {
  struct tree_builder *builder = context;
  (void)attributes;
  bytes_clear(&builder->text);
  if (++builder->depth >= DEPTH_MAX)
    return;
  const char *colon = strchr(name, ':'), *local = colon ? colon + 1 : name;
  json_t *parent = builder->open[builder->depth - 1];
  if (!json_object_get(parent, local))
    json_object_set_new(parent, local, json_array());
  builder->open[builder->depth] = json_object();
  json_array_append_new(json_object_get(parent, local), builder->open[builder->depth]);
}

static void on_text(void *context, const char *text, int size) {
  bytes_append(&((struct tree_builder *)context)->text, text, (size_t)size);
}

static void on_end(void *context, const char *name) {
  struct tree_builder *builder = context;
  (void)name;
  if (builder->depth < DEPTH_MAX && builder->text.size > 0)
    json_object_set_new(builder->open[builder->depth], "",
                        json_stringn((const char *)builder->text.data, builder->text.size));
  builder->depth--;
  bytes_clear(&builder->text);
}

json_t *xml_parse(struct text text) {
  /* A server may send blanks to keep the connection alive while it completes an upload. */
  while (text.size > 0 && isspace((unsigned char)*text.data))
    text = text_make(text.data + 1, text.size - 1);
  if (text.size == 0)
    return NULL;
  struct tree_builder builder = {.open = {json_object()}};
  XML_Parser parser = XML_ParserCreate(NULL);
  XML_SetUserData(parser, &builder);
  XML_SetElementHandler(parser, on_start, on_end);
  XML_SetCharacterDataHandler(parser, on_text);
  const bool is_complete = XML_Parse(parser, text.data, (int)text.size, true) == XML_STATUS_OK;
  XML_ParserFree(parser);
  bytes_free(&builder.text);
  if (is_complete)
    return builder.open[0];
  json_decref(builder.open[0]);
  return NULL;
}

const json_t *xml_child(const json_t *element, const char *name, size_t index) {
  return json_array_get(json_object_get(element, name), index);
}

const char *xml_text(const json_t *element, const char *name) {
  return json_string_value(json_object_get(xml_child(element, name, 0), "")) ?: "";
}
