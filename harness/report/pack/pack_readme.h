/* pack_readme.h: writes the README of a packed run, which describes its files to the recipient. */
#ifndef ASSAY_HARNESS_REPORT_PACK_PACK_README_H
#define ASSAY_HARNESS_REPORT_PACK_PACK_README_H

#include <jansson.h>

#include "base/base.h"

/* A file that a run's directory may contain, with its description. */
struct run_file {
  const char *name, *what;
};
extern const struct run_file run_files[19];

/* Reads a JSON file of a run. Returns NULL if it is unreadable, or a link, which a pack leaves out. */
json_t *pack_document(const char *run, const char *name);

/* Appends the README for a run to `page`. Omits details if the run has no result or its documents cannot be
 * read. `with_data` means that the pack includes the nodes' data. */
void pack_readme(const char *run, bool with_data, struct bytes *page);

#endif
