/* versions.h: the order of the calls on a register whose answers tell its versions.
 *
 * The versions are the order. What remains is who made those that no answer claims, and where the calls
 * stand that tell none:
 *
 *      version    4          5          6          7
 *      made by    write 1    ?          ?          cas 3→0         6 was 3, so its maker is an unknown write
 *      read as    1                                0               of 3, or cas; any may have made 5 */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_VERSIONS_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_VERSIONS_H

#include "checker/objects/registers/accesses.h"

/* `told` is by access: the version that it made or saw, counted from the initial one, or NONE. Every definite
 * write and cas tells one. Values are any numbers; a read of NONE saw any. A cas may leave the value as it
 * was. False: that does not decide them. */
bool versions_decide(const struct accesses *accesses, const uint32_t *told, struct access_order *order);

#endif
