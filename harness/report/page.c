#include "harness/report/page.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/common/html.h"

/* Embedded by CMakeLists.txt. Each array is NUL-terminated. */
extern const unsigned char report_page_css[], report_explorer_css[], report_search_css[],
    report_credit_html[];
extern const unsigned char report_library_js[], report_script_js[];

/* Appends " 'sha256-…'", which allows this script in the Content-Security-Policy. */
static void append_hash(struct bytes *page, const unsigned char *script) {
  unsigned char hash[SHA256_DIGEST_LENGTH], text[2 * SHA256_DIGEST_LENGTH];
  SHA256(script, strlen((const char *)script), hash);
  EVP_EncodeBlock(text, hash, sizeof hash);
  html_format(page, " 'sha256-%s'", (const char *)text);
}

/* Appends everything up to the end of the policy's list of scripts. */
static void begin_head(struct bytes *page) {
  html_raw(page,
           "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
           "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; base-uri 'none'; "
           "form-action 'none'; img-src data:; style-src 'unsafe-inline'; script-src");
}

static void end_head(struct bytes *page, const char *verdict, const char *name, const unsigned char *style) {
  html_raw(page, "\">\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
                 "<link rel=\"icon\" href=\"data:,\"><title>");
  html_text(page, verdict);
  html_raw(page, " · ");
  html_text(page, name);
  html_format(page, " · assay</title><style>\n%s%s</style></head><body>\n", (const char *)report_page_css,
              (const char *)style);
}

void page_begin(struct bytes *page, const char *verdict, const char *name) {
  begin_head(page);
  append_hash(page, report_library_js);
  append_hash(page, report_script_js);
  end_head(page, verdict, name, report_explorer_css);
  html_raw(page, "<h1 class=\"");
  html_text(page, verdict);
  html_raw(page, "\">");
}

void page_begin_search(struct bytes *page, const char *verdict, const char *name) {
  begin_head(page);
  html_raw(page, " 'none'");
  end_head(page, verdict, name, report_search_css);
}

void page_end(struct bytes *page) {
  mask_text(page->data, page->size, MASK_DATA);
  html_format(page, "%s<script>%s</script>\n<script>%s</script>\n</body></html>\n",
              (const char *)report_credit_html, (const char *)report_library_js,
              (const char *)report_script_js);
}

bool page_is_printed(const char *path) {
  return strcmp(path, "-") == 0;
}

int page_save(const char *path, const struct bytes *page, struct error *error) {
  if (!page_is_printed(path))
    return file_replace(path, page->data, page->size, error);
  if (file_write_all(STDOUT_FILENO, page->data, page->size) != 0)
    return error_set_errno(error, ERR_IO, "cannot write the page to standard output");
  return 0;
}
