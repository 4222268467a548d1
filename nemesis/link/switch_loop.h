/* switch_loop.h: the main loop of the switch process, which forwards frames between its ports until its owner
 * exits.
 *
 *        n1    n2    …    clients          ports: the descriptors of TAP devices
 *         │     │           │
 *       ┌─┴─────┴───────────┴──┐
 *       │ destination's MAC ── port           broadcasts go to all other ports
 *       │   │                  │
 *       │   └ shaped link? ── shaper ──┬── at once
 *       │                      │       └── departures, until they are due
 *       └──────────────────────┘
 *
 * Commands and responses are packets on a socket. Each command gets one response, and a shape applies to
 * every frame that is sent after its response. */
#ifndef ASSAY_NEMESIS_LINK_SWITCH_LOOP_H
#define ASSAY_NEMESIS_LINK_SWITCH_LOOP_H

#include "nemesis/link/link.h"
#include "nemesis/link/pcap.h"
#include "nemesis/link/tap.h"
#include "nemesis/nemesis.h"

/* Each direction of a link has a number. Up to nodes * nodes, it is that of link_selector(), which for the
 * clients means the frames to a node. Those from each node to the clients follow. */
#define SWITCH_LINKS_MAX ((CLUSTER_NODES_MAX + 1) * CLUSTER_NODES_MAX)

struct switch_port {
  int cable; /* Descriptor of the TAP device. */
  unsigned char mac[MAC_BYTES];
};

struct switch_setup {
  size_t nodes;                                    /* Number of nodes in the cluster. */
  struct switch_port ports[CLUSTER_NODES_MAX + 1]; /* One port per node, followed by the clients' port. */
  int control; /* A SOCK_SEQPACKET socket. The switch exits when it is closed. */
  uint64_t seed;
  struct pcap *pcap; /* May be NULL. */
};

struct switch_command {
  enum { SWITCH_REPORT, SWITCH_SHAPE } what;
  uint64_t number;
  /* A shape without effect (link_shape_is_plain()) clears all links and delivers the queued frames at
   * once. */
  struct link_shape shape;
  bool shaped[SWITCH_LINKS_MAX]; /* See link_selector(). */
};

struct switch_report {
  uint64_t answers;   /* Number of the command that this report responds to. */
  uint64_t shaped;    /* Number of shaped links. */
  uint64_t forwarded; /* Total number of frames written to a port, including the `refused` ones. */
  uint64_t refused;   /* Number of frames that a port rejected, for example because its interface was down. */
  /* Number of frames dropped because their destination was unknown or was the sending port. */
  uint64_t stray;
  uint64_t waiting; /* Frames that are currently queued. */
  /* Counters of each link since shaping was last turned on, by its number */
  struct link_counters links[SWITCH_LINKS_MAX];
};

/* Runs the switch until the owner closes its end of `control`. */
void switch_run(const struct switch_setup *setup);

#endif
