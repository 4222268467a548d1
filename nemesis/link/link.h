/* link.h: the shape of a link: how it delays, drops and damages the frames between two nodes.
 *
 * The parameters have the same meaning as in tc-netem(8). They are applied by the kernel's sch_netem
 * (netem.h) or, if that is missing, by Assay's own switch (tap_switch.h). A shape applies to one direction of
 * one link. The link between a node and its clients is shaped in both directions or in none. */
#ifndef ASSAY_NEMESIS_LINK_H
#define ASSAY_NEMESIS_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"

/* Default limit of queued frames per link. A few busy connections with a delay would overflow netem's default
 * of 1000, which would add unrequested loss. */
#define LINK_LIMIT 8000

#define LINK_DELAY_MAX_NS (60 * NS_PER_S)

struct link_shape {
  int64_t delay_ns;  /* Delay added to every frame. */
  int64_t jitter_ns; /* Each frame's delay varies uniformly by up to ± this much, which reorders frames. */
  double loss;       /* Probability that a frame is dropped. */
  double duplicate;  /* Probability that a frame is duplicated. */
  double reorder;    /* Probability that a frame skips the delay and overtakes earlier ones. */
  double corrupt;    /* Probability that a bit after the Ethernet header is flipped. */
  uint64_t rate_bytes_per_s; /* Bandwidth limit; 0 for none. */
  uint32_t limit; /* Maximum number of queued frames; further ones are dropped. 0 selects LINK_LIMIT. */
};

/* Frame counters for one direction of one link while it was shaped. */
struct link_counters {
  /* Frames that reached the link. The other counters count some of these and their duplicates. */
  uint64_t seen;
  uint64_t lost;
  uint64_t duplicated;
  uint64_t reordered;
  uint64_t corrupted;
  uint64_t delayed;
  uint64_t overflowed; /* Frames dropped because the queue was full. */
};

/* Returns the place in an array `shaped` that selects the frames from one port to another. The ports are the
 * nodes, and then the clients. shaped[a * nodes + b] selects the frames from b to a, and shaped[a * nodes +
 * a] those between a and the clients. */
static inline size_t link_selector(size_t nodes, size_t from, size_t to) {
  return (to < nodes ? to : from) * nodes + (from < nodes ? from : to);
}

/* Returns the shape that has no effect. */
struct link_shape link_shape_plain(void);
bool link_shape_is_plain(const struct link_shape *shape);

/* Returns ERR_BAD_INPUT if a value is out of range, or if the shape reorders frames without a delay. */
int link_shape_check(const struct link_shape *shape, struct error *error);

uint32_t link_shape_limit(const struct link_shape *shape);

void link_counters_add(struct link_counters *sum, const struct link_counters *counters);

#endif
