/* lying_journal.h: the Raft journal, with one lie: what an invariant is for. One node tells it, or all. */
#ifndef ASSAY_SIMULATOR_TEST_LYING_JOURNAL_H
#define ASSAY_SIMULATOR_TEST_LYING_JOURNAL_H

#include "master/raft/raft_journal.h"

enum lie {
  LIE_NONE,
  LIE_LEADS_TOO,   /* node 2 leads whatever term another node leads */
  LIE_SHORT_LOG,   /* node 2 leads a later term with an empty log */
  LIE_SKIPS,       /* node 2 is not given an entry */
  LIE_EMPTIES,     /* node 2 is given an entry without its bytes */
  LIE_CONFIRMS,    /* everybody confirms leadership without asking anybody */
  LIE_NEVER_LEADS, /* nobody hears that it leads */
  LIE_FATAL,       /* node 2 cannot go on */
  /* Nobody confirms leadership, though all is well: */
  LIE_DOUBTS_BRIEFLY, /* now and then, for less time than clients wait */
  LIE_DOUBTS_LONG,    /* … and for more */
  LIE_DOUBTS_AFTER_TRANSFER,
  LIE_STAYS_BUSY, /* everybody refuses to hand over, as if another change were under way */
  /* Everybody keeps for good: */
  LIE_KEEPS_LOG,
  LIE_KEEPS_TRAIL, /* the log behind its snapshots */
  LIE_KEEPS_FILES,
  LIE_KEEPS_SNAPSHOTS, /* as if it sent them */
  LIE_NEVER_RESTS,
  LIE_LEADS_ALONE, /* who has led hears of no other role before it knows of another leader */
  LIE_TAKES_ANY_CHANGE,
  LIE_CHANGES_NOTHING, /* and says that it has handed over */
  LIE_NEEDS_ALL,       /* no leader appends or confirms while it does not hear of a member */
  LIE_WAITS_FOR_ALL,   /* no leader is at rest while it does not hear of a member */
  LIE_NEVER_CLOSES,
  LIE_STARTS_ONCE, /* only the first three journals start */
};

/* What journals made from now on do. */
void lying_journal_lie(enum lie lie);
struct journal *lying_journal_new(const struct raft_journal_options *options, const struct world *world,
                                  const struct state_machine *state);

#endif
