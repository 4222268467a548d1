/* secure.h: TLS credentials for commands that connect to masters, and certificates for clusters that Assay
 * starts. */
#ifndef ASSAY_HARNESS_COMMON_SECURE_H
#define ASSAY_HARNESS_COMMON_SECURE_H

#include "base/base.h"
#include "harness/common/commands.h"
#include "master/rpc/tls.h"
#include "nemesis/nemesis.h"

/* The TLS flags of a command that connects to masters. `files` is a struct tls_files *. */
#define TLS_FLAGS(files)                                                                                     \
  FLAG("tls-certificate", FLAG_STRING, &(files)->certificate, "FILE",                                        \
       "client certificate for masters that use TLS (PEM; default: ASSAY_TLS_CERTIFICATE)", 0, 0),           \
      FLAG("tls-key", FLAG_STRING, &(files)->key, "FILE",                                                    \
           "private key of the client certificate (PEM; default: ASSAY_TLS_KEY)", 0, 0),                     \
      FLAG("tls-authority", FLAG_STRING, &(files)->authority, "FILE",                                        \
           "CA certificate that signed the masters' certificates (PEM; default: "                            \
           "ASSAY_TLS_AUTHORITY)",                                                                           \
           0, 0)

/* Creates a TLS context from the files in `given`, which may be NULL. A file that `given` does not name is
 * taken from its ASSAY_TLS_* environment variable. If neither names any file, the certificates that
 * secure_make() wrote to `directory` are used (NULL or "" for none). Sets *context to NULL, meaning no TLS,
 * if there are no files at all. */
int secure_open(const struct tls_files *given, const char *directory, struct tls_context **context,
                struct error *error);

/* Generates certificates for a cluster and its clients in `directory`. They are valid for one day plus
 * `time_ns`. */
int secure_make(const char *directory, int64_t time_ns, struct error *error);

/* The certificate files and flags for one program of a TLS cluster, as needed for cluster_options.files. */
struct secure_files {
  char paths[3][4096 + 16];
  struct cluster_file files[4];
};
const struct cluster_file *secure_files(const char *directory, enum tls_role role,
                                        struct secure_files *files);

#endif
