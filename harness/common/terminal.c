#include "harness/common/terminal.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

bool terminal_rewrites(FILE *out) {
  const char *kind = getenv("TERM");
  return isatty(fileno(out)) == 1 && (!kind || strcmp(kind, "dumb") != 0);
}

static bool is_on(const char *name) {
  const char *value = getenv(name);
  return value && value[0] != '\0' && strcmp(value, "0") != 0;
}

bool terminal_colours(FILE *out) {
  const char *refused = getenv("NO_COLOR");
  if (refused && refused[0] != '\0')
    return false;
  return is_on("CLICOLOR_FORCE") || terminal_rewrites(out);
}

size_t terminal_columns(FILE *out) {
  struct winsize size;
  return ioctl(fileno(out), TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

/* Returns the length in bytes of the longest prefix that fits into `columns`, and stores its width in
 * *taken. */
static size_t measure(const char *text, size_t columns, size_t *taken) {
  const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0),
                 before = utf8 ? uselocale(utf8) : (locale_t)0;
  const size_t size = strlen(text);
  mbstate_t state = {0};
  size_t at = 0;
  *taken = 0;
  while (at < size) {
    wchar_t character;
    size_t bytes = mbrtowc(&character, text + at, size - at, &state);
    int width = 1;
    if (bytes == 0 || bytes > size - at) { /* invalid UTF-8: count the byte as one column */
      bytes = 1;
      state = (mbstate_t){0};
    } else {
      width = wcwidth(character);
    }
    if (*taken + (size_t)(width > 0 ? width : 0) > columns)
      break;
    *taken += (size_t)(width > 0 ? width : 0);
    at += bytes;
  }
  if (utf8) {
    uselocale(before);
    freelocale(utf8);
  }
  return at;
}

size_t text_columns(const char *text) {
  size_t taken;
  measure(text, (size_t)-1, &taken);
  return taken;
}

size_t text_fitting(const char *text, size_t columns) {
  size_t taken;
  return measure(text, columns, &taken);
}
