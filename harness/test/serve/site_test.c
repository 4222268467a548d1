/* Tests the mapping from requests to responses, without a socket. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/report/serve/site.h"
#include "harness/test/scratch.h"
#include "histories/packed/packed_file.h"

static struct site site;
static struct site_answer answer = {.fd = -1};
static char *store;

static void begin(void) {
  scratch_make();
  scratch_write("outside/test.json", "{}");
  scratch_write("store/tls/1/test.json", "{\"name\":\"tls\"}");
  scratch_write("store/tls/1/result.json", "{\"verdict\":\"valid\"}");
  store = scratch_path("store");
  site.roots[0] = (struct root){.name = "store", .directory = store};
  site.root_count = 1;
  site.loopback = true;
  site.catalogue = catalogue_new(site.roots, 1, &site.stopping);
}

static void end(void) {
  site_answer_free(&answer);
  catalogue_free(site.catalogue);
  free(store);
  scratch_remove();
}

TestSuite(site, .init = begin, .fini = end);

static unsigned ask(const char *method, const char *path, const char *host) {
  json_t *arguments = json_object();
  site_answer_free(&answer);
  site_answer(&site, &(struct site_request){method, path, host, arguments}, &answer);
  json_decref(arguments);
  return answer.status;
}

static unsigned get(const char *path) {
  return ask("GET", path, "localhost");
}

static void link_to(const char *target, const char *name) {
  char *path = scratch_path(name);
  cr_assert_eq(symlink(target, path), 0);
  free(path);
}

Test(site, routes) {
  static const char
      *const pages[] = {"/",       "/runs.json", "/nights",       "/comparisons",          "/simulator.json",
                        "/store/", "/serve.js",  "/store/tls/1/", "/store/tls/1/test.json"},
             *const none[] = {"",          "/runs.xml", "/runs/",        "/storehouse/",
                              "/nightly/", "store/",    "/store/tls/2/", "/store/tls/1/test.json/"};
  for (size_t i = 0; i < ARRAY_SIZE(pages); i++)
    cr_expect_eq(get(pages[i]), 200, "%s", pages[i]);
  for (size_t i = 0; i < ARRAY_SIZE(none); i++)
    cr_expect_eq(get(none[i]), 404, "%s", none[i]);
  cr_assert_eq(get("/store/tls/1"), 302);
  cr_expect_str_eq((char *)answer.location.data, "/store/tls/1/");
  cr_assert_eq(get("/latest"), 302);
  cr_expect_str_eq((char *)answer.location.data, "/store/tls/1/");
  cr_expect_eq(ask("DELETE", "/store/tls/1/", NULL), 405);
}

Test(site, private_files_and_files_outside_the_store_are_not_served) {
  static const char *const private[] = {"store/tls/1/tls/authority.pem",
                                        "store/tls/1/nodes/n1/master.key",
                                        "store/tls/1/nodes/n1/data/log",
                                        "store/cluster/state.json",
                                        "store/.hidden",
                                        "store/tls/1/nodes/n1/hidden/7",
                                        "store/tls/1/old.key.zst"},
                           *const paths[] = {"/store/../outside/test.json",
                                             "/store/tls/../../outside/",
                                             "/store//etc",
                                             "/store/out/",
                                             "/store/out/test.json",
                                             "/store/file",
                                             "/store/fifo"};
  char path[100], *fifo = scratch_path("store/fifo");
  cr_assert_eq(mkfifo(fifo, 0600), 0);
  free(fifo);
  link_to("../outside", "store/out");
  link_to("../outside/test.json", "store/file");
  for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
    cr_expect_eq(get(paths[i]), 404, "%s", paths[i]);
  for (size_t i = 0; i < ARRAY_SIZE(private); i++) {
    scratch_write(private[i], "secret");
    snprintf(path, sizeof path, "/%s", private[i]);
    cr_expect_eq(get(path), 404, "%s", path);
  }
  scratch_write("store/tls/1/system/own.pem", "-----BEGIN EC PRIVATE KEY-----\n");
  cr_expect_eq(get("/store/tls/1/system/own.pem"), 403);
  char *own = scratch_path("store/tls/1/system/own.pem");
  cr_assert_eq(packed_file_compress(own, PACKED_FRAME_SIZE, NULL), 0);
  free(own);
  cr_expect_eq(get("/store/tls/1/system/own.pem"), 403);
  cr_expect_eq(get("/store/tls/1/system/own.pem.zst"), 403);
  json_t *rows = catalogue_rows(site.catalogue, ROW_RUN);
  cr_expect_eq(json_array_size(rows), 1);
  json_decref(rows);
}

Test(site, loopback_server_rejects_other_host_headers) {
  static const char *const own[] = {"localhost:9", "LOCALHOST", "127.0.0.1:8080", "[::1]:80", "[::1]"},
                           *const foreign[] = {"a.invalid",
                                               "localhost.a.invalid",
                                               "127.0.0.1.a.invalid:80",
                                               "localhost:80@a.invalid",
                                               "[::1",
                                               "[::1].a.invalid",
                                               ""};
  for (size_t i = 0; i < ARRAY_SIZE(own); i++)
    cr_expect_eq(ask("GET", "/", own[i]), 200, "%s", own[i]);
  for (size_t i = 0; i < ARRAY_SIZE(foreign); i++)
    cr_expect_eq(ask("GET", "/", foreign[i]), 403, "%s", foreign[i]);
  site.loopback = false;
  cr_expect_eq(ask("GET", "/", "a.invalid"), 200);
}
