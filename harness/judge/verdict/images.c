/* images.c: names the files that nodes changed outside the volumes of their images. */
#include "harness/judge/verdict/internal.h"
#include "nemesis/schedule/crash/place.h"

#define FILES_NAMED 3

bool judge_volumes(const struct run_evidence *evidence, struct judgement *judgement) {
  json_t *files = json_copy(json_object_get(evidence->timeline->outside_volumes, "files"));
  struct bytes list = {0};
  for (int named = 0; named < FILES_NAMED && json_object_size(files) > 0; named++) {
    const char *path, *largest = NULL;
    const json_t *size;
    char text[COUNT_TEXT_SIZE];
    json_object_foreach(files, path, size) {
      if (!largest || json_integer_value(size) > document_integer(files, largest, 0))
        largest = path;
    }
    bytes_append_format(&list, "%s%s (%s)", named > 0 ? ", " : "", shortened(shown(largest), 100),
                        size_text((uint64_t)document_integer(files, largest, 0), text));
    json_object_del(files, largest);
  }
  if (json_object_size(files) > 0)
    bytes_append_format(&list, " and %zu more", json_object_size(files));
  bool has_disk_faults =
      false; /* Those without an effect count too, because these files may be the reason. */
  for (size_t i = 0; i < evidence->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &evidence->timeline->faults[i];
    has_disk_faults |=
        !fault->skipped && (strcmp(fault->family, "disk") == 0 || strcmp(fault->family, CRASH_POINT) == 0);
  }
  if (list.size > 0) {
    add_caveat(
        judgement, has_disk_faults ? "missed files" : "outside volumes",
        "Files changed under load outside the volumes, where disk faults %s them: %s. If they hold data, add their folder with the key `volume`.",
        has_disk_faults ? "missed" : "would miss", (const char *)list.data);
    json_object_set(evidence->result, "outside_volumes",
                    json_object_get(evidence->timeline->outside_volumes, "files"));
  }
  bytes_free(&list);
  json_decref(files);
  return false;
}
