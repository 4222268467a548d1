/* status.h: reads what the kernel says about a process or a thread. */
#ifndef ASSAY_PROCESS_STATUS_H
#define ASSAY_PROCESS_STATUS_H

#include <sys/types.h>

/* Returns a number from /proc/PID/status, such as "PPid", or -1 if it has none or the process is gone. */
long process_status_number(pid_t pid, const char *name);

#endif
