/* status.h: `assay cluster status`, which shows the status that each node of the running cluster reports. */
#ifndef ASSAY_HARNESS_MASTER_CLUSTER_STATUS_H
#define ASSAY_HARNESS_MASTER_CLUSTER_STATUS_H

int cluster_status_command(int argc, char **argv);

#endif
