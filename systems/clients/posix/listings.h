/* listings.h: reads directories to their end.
 *
 * The probe fills one large directory with fixed entries, which never change. Some keys keep their names
 * "b/…" there, so that its listings span several pages while other entries come and go. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_LISTINGS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_LISTINGS_H

#include "systems/clients/posix/response.h"

#define LARGE_DIRECTORY "large"
#define FIXED_ENTRIES 300 /* Over the 32 KiB that readdir() asks for at once */

/* From the probe to the clients: the number of fixed entries, and the time from which all mounts must show
 * them. */
#define FIXED_VARIABLE "ASSAY_MOUNT_FIXED"

struct fixed_name {
  char text[129]; /* Encrypting file systems allow little more. */
};
struct fixed_name fixed_name(unsigned index);

bool listing_is_large(const char *key, const char *name);

/* Returns whether `name` is listed. If `is_large`, fails with MOUNT_WRONG_LISTING unless each fixed entry is
 * listed once. */
struct response listing_find(int directory, const char *name, bool is_large);

#endif
