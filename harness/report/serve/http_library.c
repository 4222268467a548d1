#include "harness/report/serve/http_library.h"

#include <dlfcn.h>
#include <stdbool.h>

#define LIBRARY_NAME "libmicrohttpd.so.12"

struct http_library mhd;

int http_library_load(struct error *error) {
  void *library = dlopen(LIBRARY_NAME, RTLD_NOW);
  bool is_whole = library != NULL;
#define FIND(name) is_whole = is_whole && (mhd.name = dlsym(library, "MHD_" #name)) != NULL;
  HTTP_FUNCTIONS(FIND)
#undef FIND
  if (is_whole)
    return 0;
  return error_set(error, ERR_NOT_FOUND,
                   "cannot load the HTTP server: %s; install the package of " LIBRARY_NAME, dlerror());
}
