/* archive.h: the frames that one link has carried, kept so that they can be delivered again after their
 * recipient has restarted.
 *
 * An old frame is most dangerous when it looks like the response to a new request. So each frame is filed
 * under its presumed cause: the checksum of the last frame that its sender had received from the recipient.
 */
#ifndef ASSAY_SIMULATOR_WORLD_ARCHIVE_H
#define ASSAY_SIMULATOR_WORLD_ARCHIVE_H

#include "base/base.h"

#define ARCHIVE_PLACES 256

struct archived_frame {
  uint64_t cause;
  uint64_t
      incarnation; /* the last incarnation of the recipient to which it was sent; 0 if the place is free */
  struct bytes data;
};

/* A zeroed struct is an empty archive. */
struct frame_archive {
  struct archived_frame *frames; /* ARCHIVE_PLACES of them, or NULL */
};

/* Keeps a copy of the first frame with this cause, which may displace a frame with another cause. */
void archive_add(struct frame_archive *archive, uint64_t cause, uint64_t incarnation, struct text frame);
/* Each of these two functions returns a frame that only earlier incarnations were sent, or NULL: the one with
 * this cause, or the one that `draw` selects. The frame then counts as sent to this incarnation. */
const struct bytes *archive_take_response(struct frame_archive *archive, uint64_t cause,
                                          uint64_t incarnation);
const struct bytes *archive_take_any(struct frame_archive *archive, uint64_t draw, uint64_t incarnation);
void archive_clear(struct frame_archive *archive);

#endif
