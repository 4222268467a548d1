/* tap_switch.h: the owner's side of a user-space switch, for kernels without sch_netem. The nodes' and the
 * clients' interfaces are TAP devices (tap.h), and a separate process forwards frames between them and
 * applies the shapes of link.h.
 *
 * That process is a child of the owner and dies with it. It is seeded, so the same frames at the same times
 * are treated the same way. */
#ifndef ASSAY_NEMESIS_LINK_TAP_SWITCH_H
#define ASSAY_NEMESIS_LINK_TAP_SWITCH_H

#include "nemesis/link/switch_loop.h"

struct tap_switch;

struct tap_switch_options {
  size_t nodes;
  /* One port per node, followed by the clients' port. See tap_open(). */
  struct switch_port ports[CLUSTER_NODES_MAX + 1];
  uint64_t seed;
  const char *pcap;    /* File for the traffic capture, or NULL. See pcap.h. */
  uint64_t pcap_bytes; /* Size limit of the capture; 0 selects 256 MiB. */
};

/* Starts the switch process. The ports' descriptors are closed in the caller, even on failure. */
int tap_switch_open(const struct tap_switch_options *options, struct tap_switch **tap_switch,
                    struct error *error);
/* Stops the process, which removes the interfaces of all its ports. Accepts NULL. */
void tap_switch_close(struct tap_switch *tap_switch);

/* Applies `shape` to the links in `shaped` (see link_selector()), and removes shaping from
 * all other links. A NULL shape clears all links and delivers the queued frames. Waits for the switch's
 * response, usually 0.1 ms, and fails after 2 s. */
int tap_switch_shape(struct tap_switch *tap_switch, const struct link_shape *shape, const bool *shaped,
                     struct error *error);

int tap_switch_report(struct tap_switch *tap_switch, struct switch_report *report, struct error *error);

#endif
