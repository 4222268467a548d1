/* xml.h: reads an XML response into a tree. An element is a JSON object that maps each child's name to a list
 * of elements, and "" to its own text. All functions accept NULL for an element. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_XML_H
#define ASSAY_SYSTEMS_CLIENTS_S3_XML_H

#include <jansson.h>

#include "base/base.h"

/* Returns an element whose only child is the root, or NULL if the text is not a complete document. */
json_t *xml_parse(struct text text);

/* Returns a child with this name, or NULL. */
const json_t *xml_child(const json_t *element, const char *name, size_t index);

/* Returns the text of the first child with this name, or "". */
const char *xml_text(const json_t *element, const char *name);

#endif
