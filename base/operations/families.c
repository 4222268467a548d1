#include "base/operations/families.h"

const struct family_traits family_traits[FAMILY_COUNT] = {
    [OBJECT_FAMILY] = {.has_meaning = true, .has_points = true},
    [TRANSACTION_FAMILY] = {.has_steps = true, .has_isolation = true},
    [LOG_FAMILY] = {.has_offsets = true, .only_level = CONSISTENCY_LOG},
    [FILE_SYSTEM_FAMILY] = {.has_paths = true, .has_points = true},
};
