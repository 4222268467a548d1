/* builtin.h: the clients that ship with Assay. They use the same line protocol as any client program
 * (docs/reference/client-protocol.md), and serve many logical clients over one connection. */
#ifndef ASSAY_SYSTEMS_CLIENTS_BUILTIN_H
#define ASSAY_SYSTEMS_CLIENTS_BUILTIN_H

#include "base/base.h"

/* The models whose functions have the names of those of key-value, but other values. */
enum builtin_model { BUILTIN_PLAIN, BUILTIN_VERSIONS, BUILTIN_CHANGES };

/* Executes requests from standard input until EOF and writes the results to standard output. The environment
 * variables HOST and PORT name the node. `name` is "etcd" or "zookeeper". */
int builtin_client_run(const char *name, enum builtin_model model, struct error *error);

#endif
