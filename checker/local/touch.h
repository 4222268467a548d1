/* touch.h: what a step tests and changes at one path.
 *
 *   rename /a/f to /b/g -> ok      cell   test             effect
 *                                  /a/f   something        put nothing
 *                                  /b/g   nothing          move: what the first one found
 *                                  /b     a directory      count: version + 1, children + 1
 *                                  /a     a directory      count: version + 1, children - 1
 *
 * An effect takes place whether the test holds or not. So one operation at a wrong time spoils a few tests
 * near it and not all that follows, and the tests that fail tell how far an order is from a linearization.
 * Where none fails, the cells go through the states of the specification.
 *
 * Each block has a cell too, with the creator of its file: a commit-block finds the file by it. */
#ifndef ASSAY_CHECKER_LOCAL_TOUCH_H
#define ASSAY_CHECKER_LOCAL_TOUCH_H

#include "checker/local/cells.h"

/* What the members of these names hold. */
#define READINGS_MAX 31u
#define CREATOR_MASK 0x1ffffffu

/* What a cell holds. Numbers that are larger than their members wrap: that may hide a mistake, until the
 * order is confirmed (local.c). */
struct cell_content {
  uint32_t standing : 3; /* one of enum cell_standing */
  uint32_t completed : 1;
  uint32_t creator : 25; /* dense */
  uint32_t item : 3;     /* of a batch, which made it: tells the files of one creator apart */
  uint32_t version;
  uint32_t value; /* dense; 0: empty */
  uint32_t size;  /* of a directory its children; of a file its length, or that of its committed blocks */
  uint8_t blocks, open; /* of a file: all, and those that are not committed */
  uint16_t block_hash;  /* the sum of block_hash_of() */
};

/* What a test compares with `given`. */
enum field {
  FIELD_CREATOR = 1 << 0,
  FIELD_VERSION = 1 << 1,
  FIELD_VALUE = 1 << 2,
  FIELD_COMPLETED = 1 << 3,
  FIELD_SIZE = 1 << 4, /* of a file only when it is completed or has blocks */
  FIELD_BLOCKS = 1 << 5,
  FIELD_OPEN = 1 << 6,
  FIELD_BLOCK_HASH = 1 << 7,
};

enum touch_effect {
  TOUCH_LOOK,      /* none */
  TOUCH_TRUST,     /* a directory has the tested fields from here on: one change too few is one mistake */
  TOUCH_COUNT,     /* the version and size of `given` are added to those of a directory */
  TOUCH_PUT,       /* the cell holds `given` */
  TOUCH_MOVE,      /* it holds what `source` found; `given` if that found nothing */
  TOUCH_SET,       /* the next version, with the value of `given` */
  TOUCH_COMPLETE,  /* the next version, completed, with the size of `given` */
  TOUCH_ADD_BLOCK, /* the next version, with the block that is the value of `given` */
  TOUCH_COMMIT,    /* the same, with it committed, if `source` found it open and of this file */
  /* On the cell of a block: */
  TOUCH_OWN,    /* it is of the file that `source` found */
  TOUCH_FIND,   /* its version counts whether `source` found its file */
  TOUCH_SETTLE, /* that count begins anew; it is completed, with its size, if `given` is */
};

struct touch {
  /* Where it stands now, and what came of that (draft.c). */
  double time;
  uint32_t previous, next;  /* at its cell */
  struct cell_content left; /* in the cell */
  uint16_t mistake;         /* how wrong what it found is; 0: the test holds */
  uint16_t weight;          /* of a mistake; 0: it is of another reading than that which counts now */
  /* What it does. */
  uint8_t reading : 5; /* not 0: its answer can be read in several ways, and this is of one of them */
  uint8_t wants : 3;   /* test: one of these, of enum cell_standing, … */
  uint8_t fields;      /* … and these, of enum field, as in `given`, … */
  bool differs : 1;    /* … or not all of them */
  uint8_t when : 7;    /* it does nothing unless `source` found one of these, of enum cell_standing */
  uint8_t effect;      /* enum touch_effect */
  uint32_t source;     /* an earlier touch of its step, or itself */
  uint32_t last_user;  /* the last touch whose source it is; itself when there is none */
  struct cell_content given;
  uint32_t cell, step;
};

static inline bool touch_writes(const struct touch *touch) {
  return touch->effect > TOUCH_TRUST;
}

/* Of a block (dense) with its place in its file, from 0; or, once more, with its length + 256. */
static inline uint16_t block_hash_of(uint32_t block, uint32_t number) {
  return (uint16_t)hash_word(hash_word((uint64_t)block << 32 | number)); /* once is too linear for sums */
}

/* Another inode than was wanted, or none; a wrong version or value is 1. */
#define MISTAKE_INODE 2u

/* How wrong the touch would be if it found this; 0 when its test holds. */
uint16_t touch_mistake(const struct touch *touch, const struct cell_content *found);

/* Makes of what it found what it leaves. */
void touch_apply(const struct touch *touch, const struct cell_content *of_source, struct cell_content *found);

#endif
