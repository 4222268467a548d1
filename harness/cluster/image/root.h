/* root.h: builds the file system that a node sees in an image. */
#ifndef ASSAY_HARNESS_CLUSTER_IMAGE_ROOT_H
#define ASSAY_HARNESS_CLUSTER_IMAGE_ROOT_H

#include <jansson.h>

#include "systems/description.h"

/* Paths in the image. An image may lack sh and env, so it gets those of the host, with their loader and
 * libraries.
 */
#define ROOT_FOLDER "/assay"
#define ROOT_DATA "/.assay/data"
#define ROOT_SPOOL "/.assay/assertions"
#define ROOT_SHARED "/.assay/shared"
#define ROOT_LIBRARIES "/.assay/lib"
#define ROOT_LOADER "/.assay/loader"
#define ROOT_SHELL "/.assay/sh"
#define ROOT_ENV "/.assay/env"

struct root {
  const struct system_description *system;
  const struct system_role *group;
  const char *name; /* of the node or task */
  const char *host; /* its host name */
  const char *digest;
  json_t *config;     /* the member "config" of the image's configuration */
  char *layer, *path; /* its folder in NODE_LAYERS_LINK, and the mount point there */
  int outside;        /* the root directory of the host */
  int overlays;       /* the number of them so far */
};

/* Mounts the image and its volumes in a new mount namespace. The caller sets the members up to `digest`, and
 * must then execute a program or exit, because nothing frees the others. */
int root_mount(struct root *root, struct error *error);

/* Returns the host's path of a file in the image, whose symbolic links stay inside it. Returns NULL if there
 * is no such file. The caller frees the result. */
char *root_find(const struct root *root, const char *path);

#endif
