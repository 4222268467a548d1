/* netns_links.h: the links between the nodes' network namespaces and the sandbox's own, in which the clients
 * run.
 *
 *   with veth pairs and a bridge:                       with TAP devices and Assay's switch:
 *
 *   assay0 (bridge) ──┬── n1 ═════ eth0 of n1           assay0 (TAP) ──┬─ switch ─┬── eth0 (TAP) of n1
 *                     ├── n2 ═════ eth0 of n2                          │ (process)├── eth0 (TAP) of n2
 *                     └── …                                            └──────────┴── …
 *
 * veth is cheaper, but needs the kernel's sch_netem for traffic shaping. TAP links can always be shaped.
 * Nodes have the addresses 10.23.0.1/24 and up, and clients have 10.23.0.254/24. MAC addresses are fixed, so
 * that neighbour tables never become stale. */
#ifndef ASSAY_NEMESIS_NETNS_LINKS_H
#define ASSAY_NEMESIS_NETNS_LINKS_H

#include "nemesis/link/link.h"
#include "nemesis/nemesis.h"

struct netns_links;

struct netns_links_options {
  enum link_kind kind;
  bool shapes; /* Traffic shaping is needed, so LINK_AUTO prefers links that support it. */
  size_t nodes;
  int home;            /* The sandbox's namespace, which is the calling thread's. */
  const int *networks; /* The nodes' namespaces. They and `home` must outlive the links. */
  uint64_t seed;       /* Seed for the random effects on TAP links. */
  const char *pcap;    /* File for a traffic capture, which needs TAP links. May be NULL. */
};

/* Writes a node's IP address, such as "10.23.0.1". */
void netns_links_host(size_t node, char *out, size_t size);

/* Creates the links. Returns ERR_UNSUPPORTED if the requested kind, or the TAP links that a capture needs,
 * are not available. A lack of traffic shaping is not an error; see netns_links_lack_shapes(). */
int netns_links_open(const struct netns_links_options *options, struct netns_links **links,
                     struct error *error);
void netns_links_close(struct netns_links *links); /* Accepts NULL. */

/* Returns NULL if the links can be shaped, or the reason and the fix. */
const char *netns_links_lack_shapes(const struct netns_links *links);

/* Returns "veth", "netem" (veth with traffic shaping) or "tap". */
const char *netns_links_kind(const struct netns_links *links);

/* Applies `shape` to the links in `shaped` (see link_selector()), and removes shaping from
 * all other links. A NULL shape clears all links. Returns after the kernel or the switch has confirmed the
 * change. */
int netns_links_shape(struct netns_links *links, const struct link_shape *shape, const bool *shaped,
                      struct error *error);

/* Returns the number of shapes that the kernel or the switch reports, and the frame counters since shaping
 * was last turned on. */
int netns_links_count(struct netns_links *links, size_t *shaped, struct link_counters *counters,
                      struct error *error);

#endif
