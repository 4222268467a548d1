/* builtin.h: the clients that ship with Assay. They use the same line protocol as any client program
 * (docs/reference/client-protocol.md), and serve many logical clients over one connection. */
#ifndef ASSAY_SYSTEMS_CLIENTS_BUILTIN_H
#define ASSAY_SYSTEMS_CLIENTS_BUILTIN_H

#include "base/base.h"

/* Executes requests from standard input until EOF and writes the results to standard output. The environment
 * variables HOST and PORT name the node. `name` is "etcd" or "zookeeper". */
int builtin_client_run(const char *name, bool has_versions, struct error *error);

#endif
