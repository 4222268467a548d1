/* projection.h: a history as one inode, or one name, lived through it.
 *
 * All that is kept of the tree is one small view: where the inode stands and how it looks, or whether the
 * name is taken. What else an operation depends on is taken to be as it needs it. So whatever the whole tree
 * can go through, its projection can too, and a contradiction about one view is one about the history.
 *
 *   inode that create /a/f made    unborn ─▶ at /a/f, version 1 ─▶ at /a/f, version 2, "x" ─▶ gone
 *   name /a/f                      nobody ─▶ a file ─▶ nobody ─▶ a file or a directory
 *
 * Versions of directories are lower bounds, for not all that comes and goes in them is followed. */
#ifndef ASSAY_CHECKER_REFUTE_PROJECTION_H
#define ASSAY_CHECKER_REFUTE_PROJECTION_H

#include "checker/model/step.h"

/* What may stand at a path; sets of these. */
enum tenant { TENANT_NOBODY = 1, TENANT_FILE = 2, TENANT_DIRECTORY = 4 };
#define TENANT_SOMEBODY (TENANT_FILE | TENANT_DIRECTORY)
#define TENANT_ANY (TENANT_NOBODY | TENANT_SOMEBODY)

/* What an answer says of who stands at a name. */
enum trait { TRAIT_PRESENCE, TRAIT_VERSION, TRAIT_VALUE, TRAIT_CREATOR, TRAIT_COMPLETED, TRAITS };

/* What a projection follows. */
struct subject {
  uint32_t path;    /* the name, or where the inode was made */
  uint32_t maker;   /* step that made the inode; NONE: a name is followed */
  uint32_t creator; /* dense; of the inode */
  bool occupant;    /* a name is followed with who stands at it, from any state on */
  enum trait trait; /* occupant: what counts beside its presence; TRAITS: all */
  /* occupant: only answers between these events of the history count; 0: from the first, to the last */
  uint32_t since, until;
  bool directory;
  bool shared;          /* other inodes have the same creator */
  bool versions;        /* versions are exact: nothing raises them unseen */
  const bool *mentions; /* by step: its answer shows the creator; the caller's */
};

/* Where an inode is when it stands at no path that anybody names. */
#define PLACE_UNBORN (NONE - 1)
#define PLACE_GONE (NONE - 2)
#define PLACE_LOST (NONE - 3) /* somewhere: nothing more is known of it */

#define COMPLETED_UNKNOWN 2

struct projection_view {
  uint32_t place;     /* inode: path or PLACE_… */
  uint32_t creator;   /* occupant; NONE: not known */
  uint32_t value;     /* inode, occupant; NONE: not known */
  uint64_t version;   /* the same; at least, unless subject.versions; 0: not known */
  uint8_t tenants;    /* name, occupant: what may stand there */
  uint8_t completed;  /* inode, occupant: false, true, or COMPLETED_UNKNOWN */
  bool exact;         /* occupant: its version is just that, and only what names it raises it */
  uint32_t placed_by; /* step that put it where it is, NONE at first; says nothing of the state */
  uint32_t looks_by;  /* the same of its version and value */
};

/* The inode that step `maker` makes. False when its answers do not tell it from others. */
bool subject_of_maker(const struct problem *problem, uint32_t maker, struct subject *subject);
struct subject subject_of_name(uint32_t path);
struct subject subject_of_occupant(uint32_t path, enum trait trait);

/* Whether the step can have to do with the subject. */
bool subject_concerns(const struct problem *problem, const struct subject *subject, uint32_t step);

/* Before the first operation. */
struct projection_view subject_begins(const struct subject *subject);

enum passage {
  PASSAGE_NO,     /* the step cannot take place in this view, or not with this answer */
  PASSAGE_SAME,   /* it can, and leaves the view as it is */
  PASSAGE_CHANGED /* it can, and changes it */
};

/* Lets a step happen to a view. `answered` false: only what it was asked to do counts, and that it succeeded.
 */
enum passage subject_passes(const struct problem *problem, const struct subject *subject, uint32_t step,
                            bool answered, struct projection_view *view);

#endif
