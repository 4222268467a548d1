#include "simulator/world/archive.h"

#include <assert.h>
#include <stdlib.h>

void archive_add(struct frame_archive *archive, uint64_t cause, uint64_t incarnation, struct text frame) {
  assert(incarnation > 0);
  if (!archive->frames)
    archive->frames = xcalloc(ARCHIVE_PLACES, sizeof *archive->frames);
  struct archived_frame *place = &archive->frames[cause % ARCHIVE_PLACES];
  if (place->incarnation > 0 && place->cause == cause)
    return;
  place->cause = cause;
  place->incarnation = incarnation;
  bytes_clear(&place->data);
  bytes_append(&place->data, frame.data, frame.size);
}

static const struct bytes *take(struct archived_frame *place, uint64_t incarnation) {
  if (place->incarnation == 0 || place->incarnation >= incarnation)
    return NULL;
  place->incarnation = incarnation;
  return &place->data;
}

const struct bytes *archive_take_response(struct frame_archive *archive, uint64_t cause,
                                          uint64_t incarnation) {
  struct archived_frame *place = archive->frames ? &archive->frames[cause % ARCHIVE_PLACES] : NULL;
  return place && place->cause == cause ? take(place, incarnation) : NULL;
}

const struct bytes *archive_take_any(struct frame_archive *archive, uint64_t draw, uint64_t incarnation) {
  const struct bytes *frame = NULL;
  for (size_t i = 0; archive->frames && !frame && i < ARCHIVE_PLACES; i++)
    frame = take(&archive->frames[(draw + i) % ARCHIVE_PLACES], incarnation);
  return frame;
}

void archive_clear(struct frame_archive *archive) {
  for (size_t i = 0; archive->frames && i < ARCHIVE_PLACES; i++)
    bytes_free(&archive->frames[i].data);
  free(archive->frames);
  archive->frames = NULL;
}
