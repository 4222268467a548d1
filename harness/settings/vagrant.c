#include "harness/settings/vagrant.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOSTS_FILE "/etc/assay/hosts"

bool vagrant_is_control(void) {
  return file_exists(HOSTS_FILE);
}

/* Each line of HOSTS_FILE has the form "10.24.0.1 n1". The hosts get no user name, because root is the only
 * account on the nodes. */
int vagrant_hosts(struct host_flags *flags, struct error *error) {
  static char lines[CLUSTER_NODES_MAX][64];
  char address[32], node[16];
  FILE *file = fopen(HOSTS_FILE, "re");
  if (!file)
    return error_set_errno(error, ERR_UNSUPPORTED,
                           "cannot open " HOSTS_FILE
                           ", which exists only on the control host (vagrant ssh control)");
  size_t count = 0;
  while (count < CLUSTER_NODES_MAX && fscanf(file, "%31s %15s", address, node) == 2) {
    snprintf(lines[count], sizeof lines[count], "%s=%s,%s", node, node, address);
    flags->hosts.items[count] = lines[count];
    count++;
  }
  fclose(file);
  flags->hosts.count = count;
  flags->clocks = "own";
  return count > 0 ? 0 : error_set(error, ERR_CORRUPT, HOSTS_FILE " lists no nodes");
}

/* Creates a directory if it is missing and returns its absolute path, which the caller frees. */
static char *absolute(const char *path) {
  directory_make(path, NULL);
  char *found = realpath(path, NULL);
  return found ? found : path_absolute(path);
}

int vagrant_delegate(const struct settings *settings, int argc, char **argv, struct error *error) {
  char *script = path_join(settings->vagrant_directory, "delegate"), *programs = program_directory();
  char *store = absolute(settings->store),
       *schedule = settings->schedule ? realpath(settings->schedule, NULL) : NULL;
  struct words words = {0};
  words_add_all(&words,
                (const char *const[]){script, programs, store, schedule ? schedule : "", "assay", NULL});
  for (int i = 0; i < argc; i++)
    words_add(&words, "%s", argv[i]);
  /* Override these flags with absolute paths. The last occurrence of a flag wins. */
  words_add_all(&words,
                (const char *const[]){"--store", store, schedule ? "--schedule" : NULL, schedule, NULL});
  fflush(NULL);
  execv(script, words.items);
  error_set_errno(error, ERR_NOT_FOUND,
                  "cannot run %s: run from the directory that contains Assay's vagrant folder, "
                  "or use --vagrant-directory",
                  script);
  words_free(&words);
  free(script);
  free(programs);
  free(store);
  free(schedule);
  return ERR_NOT_FOUND;
}
