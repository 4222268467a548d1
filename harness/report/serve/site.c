#include "harness/report/serve/site.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "harness/report/serve/masked.h"
#include "harness/report/serve/pages.h"
#include "harness/store/searches.h"

extern const unsigned char report_page_css[], report_search_css[], serve_serve_css[], serve_serve_js[];

#define HTML "text/html; charset=utf-8"
#define PLAIN "text/plain; charset=utf-8"
#define BINARY "application/octet-stream"
#define REPORT_BYTES_MAX (128u << 20) /* A larger file of that name is not held in memory. */

/* Content security policies. The server's own pages may run only its own script. Files from the store are
 * sandboxed without an origin, so they cannot read anything from the server, and only a report may run its
 * inline scripts. */
#define NOTHING "default-src 'none'; base-uri 'none'; frame-ancestors 'none'; "
static const char page_policy[] = NOTHING "script-src 'self'; style-src 'self'; img-src 'self' data:; "
                                          "connect-src 'self'; form-action 'self'";
static const char file_policy[] = NOTHING "style-src 'unsafe-inline'; sandbox";
static const char report_policy[] = NOTHING
    "script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data: blob:; "
    "connect-src data: blob:; worker-src blob:; form-action 'none'; sandbox allow-scripts allow-downloads";

/* -- Responses ------------------------------------------------------------------------------------------- */

static void redirect(struct site_answer *answer, const char *url) {
  answer->status = 302;
  bytes_append(&answer->location, url, strlen(url) + 1);
}

static void attach(struct site_answer *answer, const char *name) {
  snprintf(answer->attachment, sizeof answer->attachment, "%.255s", name);
  for (char *at = answer->attachment; *at; at++)
    if ((unsigned char)*at >= 0x80 || (!isalnum((unsigned char)*at) && !strchr("._-", *at)))
      *at = '_';
}

static void refuse(struct site_answer *answer, unsigned status, const char *message, bool as_page) {
  bytes_clear(&answer->body);
  answer->status = status;
  answer->type = as_page ? HTML : PLAIN;
  answer->policy = page_policy;
  answer->attachment[0] = '\0';
  if (!as_page) {
    bytes_append_shown(&answer->body, message, strlen(message));
    bytes_append_u8(&answer->body, '\n');
    return;
  }
  layout_begin(&answer->body, message, ROW_NONE);
  html_element(&answer->body, "h1", NULL, message);
  layout_end(&answer->body);
}

static int not_served(int status, struct error *error) {
  if (status == ERR_IO)
    return error_set_errno(error, errno == EACCES ? ERR_UNSUPPORTED : ERR_IO,
                           "The server cannot read this file");
  return error_set(error, ERR_NOT_FOUND, "There is no such page, run or file. It may have been pruned.");
}

/* ---- Lists ---- */

static int append_json(const char *text, size_t size, void *body) {
  bytes_append(body, text, size);
  return 0;
}

/* Writes the rows as a JSON array with one row per line. Returns all rows unless a page is requested. */
static int list_json(const struct list *list, const json_t *rows, const json_t *arguments,
                     struct site_answer *answer, struct error *error) {
  const int64_t page = query_number(arguments, "page", 0, error);
  json_t *selected = page >= 0 ? query_select(list, rows, arguments, time_wall_ns() / NS_PER_S, error) : NULL;
  if (!selected)
    return ERR_BAD_INPUT;
  const size_t first = page > 0 ? (size_t)(page - 1) * LIST_PAGE_ROWS : 0;
  html_raw(&answer->body, "[");
  for (size_t i = first; i < json_array_size(selected) && (page == 0 || i < first + LIST_PAGE_ROWS); i++) {
    html_raw(&answer->body, i > first ? ",\n" : "\n");
    json_dump_callback(json_array_get(selected, i), append_json, &answer->body, JSON_COMPACT);
  }
  html_raw(&answer->body, "\n]\n");
  answer->type = "application/json";
  json_decref(selected);
  return 0;
}

static int answer_list(struct site *site, const struct list *list, bool as_json, const json_t *arguments,
                       struct site_answer *answer, struct error *error) {
  json_t *rows = catalogue_rows(site->catalogue, list->kind);
  const int status = as_json ? list_json(list, rows, arguments, answer, error)
                             : list_page(&answer->body, list, rows, NULL, arguments, error);
  masked_page(NULL, &answer->body);
  json_decref(rows);
  return status;
}

/* Lists the runs. The newest searches come first, unless the runs are filtered, sorted or paged. */
static int answer_home(struct site *site, const json_t *arguments, struct site_answer *answer,
                       struct error *error) {
  if (json_object_size(arguments) > 0)
    return answer_list(site, &lists[ROW_RUN], false, arguments, answer, error);
  json_t *runs = catalogue_rows(site->catalogue, ROW_RUN),
         *searches = catalogue_rows(site->catalogue, ROW_SEARCH);
  const int status = list_page(&answer->body, &lists[ROW_RUN], runs, searches, arguments, error);
  masked_page(NULL, &answer->body);
  json_decref(searches);
  json_decref(runs);
  return status;
}

static int answer_latest(struct site *site, const json_t *arguments, struct site_answer *answer,
                         struct error *error) {
  json_t *rows = catalogue_rows(site->catalogue, ROW_RUN),
         *selected = query_select(&lists[ROW_RUN], rows, arguments, time_wall_ns() / NS_PER_S, error);
  const char *url = document_string(json_array_get(selected, 0), "url", NULL);
  int status = 0;
  if (url)
    redirect(answer, url);
  else if (selected)
    status = error_set(error, ERR_NOT_FOUND, "There is no such run.");
  else
    status = ERR_BAD_INPUT;
  json_decref(selected);
  json_decref(rows);
  return status;
}

/* ---- Directories ---- */

static int answer_pack(struct site *site, const struct place *run, struct site_answer *answer,
                       struct error *error) {
  char name[PATH_MAX + 8];
  struct stat info;
  /* `assay pack` opens these two files by name without our checks, so both must be servable; result.json may
   * also be absent. */
  if (!place_has(run, "test.json") ||
      (!place_has(run, "result.json") && fstatat(run->fd, "result.json", &info, AT_SYMLINK_NOFOLLOW) == 0))
    return error_set(error, ERR_NOT_FOUND, "This directory is not a run, so it cannot be packed.");
  snprintf(name, sizeof name, "%s.tar.gz", run->path);
  char *slash = strrchr(name, '/');
  if (slash)
    *slash = '-';
  attach(answer, basename(name));
  answer->type = "application/gzip";
  answer->download = download_pack(run, &site->stopping, error);
  return answer->download ? 0 : error->code;
}

static void answer_run(struct site *site, const struct place *run, const json_t *row,
                       struct site_answer *answer) {
  json_t *searches = catalogue_rows(site->catalogue, ROW_SEARCH);
  run_page(&answer->body, run, row, searches);
  json_decref(searches);
}

static int answer_directory(struct site *site, const struct site_request *request, const struct place *place,
                            struct site_answer *answer, struct error *error) {
  static void (*const pages[])(struct bytes *, const struct place *, const json_t *) = {
      [ROW_NIGHTLY] = nightly_page, [ROW_COMPARISON] = comparison_page, [ROW_SEED] = seed_page};
  if (json_object_get(request->arguments, "pack"))
    return answer_pack(site, place, answer, error);
  bool changing;
  const enum row_kind kind = row_kind_of(place);
  json_t *row = row_read(place, kind, &changing);
  if (request->path[strlen(request->path) - 1] != '/') /* the page's relative links need a trailing slash */
    redirect(answer, document_string(row, "url", "/"));
  else if (kind == ROW_NONE)
    directory_page(&answer->body, place);
  else if (kind == ROW_RUN)
    answer_run(site, place, row, answer);
  else
    pages[kind](&answer->body, place, row);
  masked_page(place, &answer->body);
  json_decref(row);
  return 0;
}

/* ---- Files ---- */

/* Returns the start time of the load in the run that contains `file`, or 0 if it is unknown. */
static int64_t zero_ns_of(const struct place *root, const struct place *file) {
  char path[PATH_MAX + 16];
  const char *relative = strchr(file->path, '/') + 1;
  snprintf(path, sizeof path, "%.*sschedule.json", (int)(place_name(file) - relative), relative);
  json_t *schedule = place_document(root, path, NULL);
  const int64_t zero_ns = document_integer(json_object_get(schedule, "_recorded"), "load_began_ns", 0);
  json_decref(schedule);
  return zero_ns;
}

/* A report is self-contained, and those of older releases are served too, so the server adds the link to its
 * run. */
static int answer_report(const struct place *file, struct site_answer *answer, struct error *error) {
  static const char body[] = "<body>",
                    link[] = "<p class=\"dim\"><a id=\"back\" href=\"./\">← The page of this run</a></p>";
  const size_t size = (size_t)file->info.st_size;
  char *page = (char *)bytes_reserve(&answer->body, size + sizeof link);
  if (pread(file->fd, page, size, 0) != (ssize_t)size)
    return not_served(ERR_IO, error);
  char *start = memmem(page, size, body, strlen(body));
  answer->body.size = size;
  if (!start)
    return 0;
  start += strlen(body);
  memmove(start + strlen(link), start, size - (size_t)(start - page));
  memcpy(start, link, sizeof link - 1);
  answer->body.size += strlen(link);
  return 0;
}

/* Serves a file. `name` is the requested name, which lacks the suffix if the file on disk is compressed. */
static int answer_file(const struct site_request *request, const struct place *root, struct place *file,
                       const char *name, struct site_answer *answer, struct error *error) {
  char head[8192];
  const ssize_t got = pread(file->fd, head, sizeof head, 0);
  const size_t size = got > 0 ? (size_t)got : 0;
  const bool compressed = strcmp(name, place_name(file)) != 0;
  if (masked_file(file, compressed, error) != 0)
    return error->code;
  if (json_object_get(request->arguments, "from") || json_object_get(request->arguments, "find"))
    return lines_page(&answer->body, file, request->arguments, zero_ns_of(root, file), error);
  const bool is_report = strcmp(name, "report.html") == 0, is_binary = !compressed && memchr(head, 0, size);
  answer->policy = is_report ? report_policy : file_policy;
  if (is_report)
    answer->type = HTML;
  else if (is_binary)
    answer->type = BINARY;
  else
    answer->type = fnmatch("*.svg", name, 0) == 0 ? "image/svg+xml" : PLAIN;
  if (is_binary || json_object_get(request->arguments, "download"))
    attach(answer, name);
  if (compressed) {
    answer->download = download_plain(file, error);
    return answer->download ? 0 : error->code;
  }
  if (is_report && !answer->attachment[0] && (uint64_t)file->info.st_size <= REPORT_BYTES_MAX)
    return answer_report(file, answer, error);
  answer->fd = fcntl(file->fd, F_DUPFD_CLOEXEC, 0);
  answer->fd_size = (uint64_t)file->info.st_size;
  return answer->fd >= 0 ? 0 : not_served(ERR_IO, error);
}

/* Opens a file or else its compressed form, so that compressing a file does not change its URL. */
static int open_either(const struct place *root, const char *relative, struct place *place) {
  char packed[PATH_MAX];
  const int status = place_below(root, relative, place);
  if (status != ERR_NOT_FOUND ||
      snprintf(packed, sizeof packed, "%s" PACKED_SUFFIX, relative) >= (int)sizeof packed)
    return status;
  return place_below(root, packed, place);
}

/* Redirects a path through a symbolic link named `latest` to the link's target, if that is served. The server
 * itself never follows symbolic links. */
static bool redirect_latest(const struct site_request *request, const struct place *root,
                            const char *relative, struct site_answer *answer) {
  static const char latest[] = "/latest";
  char path[PATH_MAX], target[PATH_MAX];
  snprintf(path, sizeof path, "/%s", relative);
  char *link = strstr(path, latest);
  const char *rest = link ? link + strlen(latest) : NULL;
  if (!rest || (*rest && *rest != '/'))
    return false;
  *link = '\0';
  struct place below, run;
  const struct place *parent = link == path ? root : &below;
  if (parent != root && place_below(root, path + 1, &below) != 0)
    return false;
  const ssize_t size = readlinkat(parent->fd, latest + 1, target, sizeof target - 1);
  target[size > 0 ? size : 0] = '\0';
  const bool found = size > 0 && place_below(parent, target, &run) == 0;
  if (parent != root)
    place_close(&below);
  if (!found)
    return false;
  const char *name, *before = "?";
  json_t *value;
  answer->status = 302;
  bytes_append_u8(&answer->location, '/');
  url_append(&answer->location, run.path);
  url_append(&answer->location, *rest ? rest : "/");
  json_object_foreach((json_t *)request->arguments, name, value) {
    html_raw(&answer->location, before);
    url_append(&answer->location, name);
    html_raw(&answer->location, "=");
    url_append(&answer->location, json_string_value(value) ?: "");
    before = "&";
  }
  bytes_append_u8(&answer->location, 0);
  place_close(&run);
  return true;
}

/* Serves NAME.html if NAME.json is the summary of a search. The page is made from the summary, so it is
 * current, and exists for the searches of older releases too. */
static bool answer_search(struct site *site, const struct site_request *request, const struct place *root,
                          const char *relative, struct site_answer *answer) {
  char path[PATH_MAX];
  struct place summary;
  if (fnmatch("*.html", relative, 0) != 0)
    return false;
  snprintf(path, sizeof path, "%.*s.json", (int)(strlen(relative) - strlen(".html")), relative);
  if (!searches_is_summary_name(basename(path)) || place_below(root, path, &summary) != 0)
    return false;
  const bool is_search = S_ISREG(summary.info.st_mode) && summary.run_size == 0,
             is_file = json_object_get(request->arguments, "download") != NULL;
  if (is_search) {
    search_page(&answer->body, &summary, site->catalogue, is_file);
    masked_page(NULL, &answer->body);
  }
  if (is_search && is_file)
    attach(answer, basename(relative));
  place_close(&summary);
  return is_search;
}

static int answer_place(struct site *site, const struct site_request *request, const struct root *of,
                        const char *relative, struct site_answer *answer, struct error *error) {
  struct place root, place;
  int status = place_of_root(of, &root);
  if (status != 0)
    return not_served(status, error);
  const char *name = strrchr(request->path, '/') + 1;
  if (!*relative) {
    status = answer_directory(site, request, &root, answer, error);
  } else if (answer_search(site, request, &root, relative, answer)) {
    status = 0;
  } else if ((status = open_either(&root, relative, &place)) != 0) {
    status = status == ERR_NOT_FOUND && redirect_latest(request, &root, relative, answer)
                 ? 0
                 : not_served(status, error);
  } else {
    if (S_ISDIR(place.info.st_mode))
      status = answer_directory(site, request, &place, answer, error);
    else if (*name)
      status = answer_file(request, &root, &place, name, answer, error);
    else
      status = not_served(ERR_NOT_FOUND, error);
    place_close(&place);
  }
  place_close(&root);
  return status;
}

/* ---- Routes ---- */

/* Returns the rest of `path` after /NAME, or NULL if it does not begin with that. */
static const char *skip_prefix(const char *path, const char *name) {
  return path[0] == '/' && strncmp(path + 1, name, strlen(name)) == 0 ? path + 1 + strlen(name) : NULL;
}

static int route(struct site *site, const struct site_request *request, struct site_answer *answer,
                 struct error *error) {
  static const struct {
    const char *path, *type;
    const unsigned char *text;
  } assets[] = {{"/page.css", "text/css; charset=utf-8", report_page_css},
                {"/search.css", "text/css; charset=utf-8", report_search_css},
                {"/serve.css", "text/css; charset=utf-8", serve_serve_css},
                {"/serve.js", "text/javascript; charset=utf-8", serve_serve_js}};
  const char *path = request->path;
  if (strcmp(path, "/") == 0)
    return answer_home(site, request->arguments, answer, error);
  for (size_t i = 0; i < ARRAY_SIZE(assets); i++)
    if (strcmp(path, assets[i].path) == 0) {
      answer->type = assets[i].type;
      html_raw(&answer->body, (const char *)assets[i].text);
      return 0;
    }
  for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
    const char *rest = skip_prefix(path, lists[i].name);
    if (rest && (!*rest || strcmp(rest, ".json") == 0))
      return answer_list(site, &lists[i], *rest != '\0', request->arguments, answer, error);
  }
  for (size_t i = 0; i < site->root_count; i++) {
    const char *rest = skip_prefix(path, site->roots[i].name);
    if (rest && (!*rest || *rest == '/'))
      return answer_place(site, request, &site->roots[i], rest + (*rest == '/'), answer, error);
  }
  if (strcmp(path, "/latest") == 0)
    return answer_latest(site, request->arguments, answer, error);
  if (strcmp(path, "/favicon.ico") != 0) /* browsers request it when they show a report or a log */
    return not_served(ERR_NOT_FOUND, error);
  answer->status = 204;
  return 0;
}

/* Returns true if a Host header names loopback. Any port is accepted, because a tunnel uses its own. */
static bool is_loopback_host(const char *host) {
  char name[64];
  struct in_addr address;
  const size_t length = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
  if (length >= sizeof name || length > strlen(host))
    return false;
  const char *port = host + length;
  if (*port && (*port != ':' || port[1 + strspn(port + 1, "0123456789")]))
    return false;
  snprintf(name, sizeof name, "%.*s", (int)length, host);
  return strcasecmp(name, "localhost") == 0 || strcmp(name, "[::1]") == 0 ||
         (inet_pton(AF_INET, name, &address) == 1 && ntohl(address.s_addr) >> 24 == IN_LOOPBACKNET);
}

static unsigned status_of(int code) {
  switch (code) {
  case ERR_BAD_INPUT:
    return 400;
  case ERR_UNSUPPORTED:
    return 403;
  case ERR_NOT_FOUND:
    return 404;
  case ERR_OVERLOADED:
    return 503;
  default:
    return 500;
  }
}

void site_answer(struct site *site, const struct site_request *request, struct site_answer *answer) {
  struct error error = {0};
  *answer = (struct site_answer){.status = 200, .type = HTML, .policy = page_policy, .fd = -1};
  if (site->loopback && request->host && !is_loopback_host(request->host)) {
    refuse(answer, 403,
           "This server accepts only requests for localhost; use assay serve --listen to serve other "
           "hosts.",
           false);
  } else if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0) {
    refuse(answer, 405, "This server is read-only: use GET or HEAD.", false);
  } else {
    const int status = route(site, request, answer, &error);
    if (status != 0)
      refuse(answer, status_of(status), error.message, fnmatch("/*.json", request->path, FNM_PATHNAME) != 0);
  }
}

void site_answer_free(struct site_answer *answer) {
  if (answer->download)
    answer->download->free(answer->download);
  if (answer->fd >= 0)
    close(answer->fd);
  bytes_free(&answer->location);
  bytes_free(&answer->body);
}
