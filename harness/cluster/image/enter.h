/* enter.h: `assay system enter`, which makes an image the root file system of a node or a task.
 *
 * The node keeps its namespaces, so every fault reaches it as usual. This is no security boundary. */
#ifndef ASSAY_HARNESS_CLUSTER_IMAGE_ENTER_H
#define ASSAY_HARNESS_CLUSTER_IMAGE_ENTER_H

int image_enter_command(int argc, char **argv);

#endif
