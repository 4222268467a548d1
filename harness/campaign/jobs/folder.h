/* folder.h: notices that runs write to the system's folder, which simultaneous runs would share. */
#ifndef ASSAY_HARNESS_CAMPAIGN_JOBS_FOLDER_H
#define ASSAY_HARNESS_CAMPAIGN_JOBS_FOLDER_H

#include "harness/settings/settings.h"

/* `since_ns` is a time of the wall clock. The command's own output does not count. */
bool folder_has_changed(const struct settings *settings, int64_t since_ns);

#endif
