/* user.h: chooses and becomes the user of an image.
 *
 * An ordinary user can map only one id into a namespace, so the node has one user, who owns all files of the
 * image. Root does the same, because a simulated disk serves only the id that has mounted it. */
#ifndef ASSAY_HARNESS_CLUSTER_IMAGE_USER_H
#define ASSAY_HARNESS_CLUSTER_IMAGE_USER_H

#include <limits.h>

#include "harness/cluster/image/root.h"

struct image_user {
  uid_t uid;
  gid_t gid;
  char home[PATH_MAX];
};

/* Takes the user of the description, or else that of the image. For root, takes any user to which the entry
 * point switches. `search_path` is the image's PATH. */
int image_user_find(const struct root *root, const char *search_path, struct image_user *user,
                    struct error *error);

/* Enters a new user namespace, in which a change of an owner or of the groups succeeds without effect. */
int image_user_become(const struct image_user *user, struct error *error);

#endif
