#include "base/printable.h"

#include <pthread.h>
#include <sys/param.h>
#include <unistd.h>

static inline bool continues(unsigned char byte) {
  return (byte & 0xC0) == 0x80;
}

size_t utf8_length(const char *at, size_t left) {
  const unsigned char *byte = (const unsigned char *)at;
  const unsigned char lead = byte[0];
  if (lead < 0x80)
    return 1;
  if (lead >= 0xC2 && lead <= 0xDF)
    return left >= 2 && continues(byte[1]) ? 2 : 0;
  if (lead >= 0xE0 && lead <= 0xEF) {
    const unsigned char low = lead == 0xE0 ? 0xA0 : 0x80, high = lead == 0xED ? 0x9F : 0xBF;
    return left >= 3 && byte[1] >= low && byte[1] <= high && continues(byte[2]) ? 3 : 0;
  }
  if (lead >= 0xF0 && lead <= 0xF4) {
    const unsigned char low = lead == 0xF0 ? 0x90 : 0x80, high = lead == 0xF4 ? 0x8F : 0xBF;
    return left >= 4 && byte[1] >= low && byte[1] <= high && continues(byte[2]) && continues(byte[3]) ? 4 : 0;
  }
  return 0;
}

/* Decodes the UTF-8 sequence at `at` into `*character`. Returns its size in bytes, or 0 if it is invalid (RFC
 * 3629). */
static size_t decode(const unsigned char *at, size_t left, uint32_t *character) {
  const size_t size = utf8_length((const char *)at, left);
  *character = size == 1 ? at[0] : at[0] & (0x7fu >> size);
  for (size_t i = 1; i < size; i++)
    *character = *character << 6 | (at[i] & 0x3f);
  return size;
}

/* Returns true for directional marks, overrides and isolates, line separators, some zero-width and format
 * characters, and the last two code points of each plane. */
static bool is_invisible(uint32_t character) {
  return character == 0x061c || character == 0x200b || character == 0x200e || character == 0x200f ||
         (character >= 0x2028 && character <= 0x202e) || (character >= 0x2060 && character <= 0x206f) ||
         character == 0xfeff || (character & 0xfffe) == 0xfffe ||
         (character >= 0xfff9 && character <= 0xfffb);
}

static bool needs_escape(uint32_t character) {
  return character < 0x20 || (character >= 0x7f && character < 0xa0) || is_invisible(character);
}

/* Size of the longest escape, \U0001fffe, including the NUL. */
#define ESCAPE_SIZE 11

/* One input character and the bytes to print for it. */
struct glyph {
  size_t taken; /* number of input bytes consumed */
  const char *shown;
  size_t size;
  char escape[ESCAPE_SIZE];
};

static void escape(struct glyph *glyph, uint32_t character) {
  static const char named[] = "\a\b\t\n\v\f\r", letters[] = "abtnvfr";
  const char *found = character > 0 && character < 0x20 ? strchr(named, (int)character) : NULL;
  char *out = glyph->escape;
  int size;
  if (found)
    size = snprintf(out, ESCAPE_SIZE, "\\%c", letters[found - named]);
  else if (character < 0x20)
    size = snprintf(out, ESCAPE_SIZE, "\\x%02x", character);
  else
    size = snprintf(out, ESCAPE_SIZE, character < 0x10000 ? "\\u%04x" : "\\U%08x", character);
  glyph->shown = out;
  glyph->size = (size_t)size;
}

static void next_glyph(const char *text, size_t left, struct glyph *glyph) {
  uint32_t character = 0;
  const size_t size = decode((const unsigned char *)text, left, &character);
  glyph->taken = size ? size : 1;
  glyph->shown = text;
  glyph->size = size;
  if (size == 0) {
    glyph->shown = glyph->escape;
    glyph->size = (size_t)snprintf(glyph->escape, ESCAPE_SIZE, "\\x%02x", (unsigned char)*text);
  } else if (needs_escape(character)) {
    escape(glyph, character);
  }
}

bool is_printable(const char *text, size_t size) {
  for (size_t at = 0; at < size;) {
    uint32_t character = 0;
    const size_t step = decode((const unsigned char *)text + at, size - at, &character);
    if (step == 0 || needs_escape(character))
      return false;
    at += step;
  }
  return true;
}

void bytes_append_shown(struct bytes *out, const char *text, size_t size) {
  struct glyph glyph;
  for (size_t at = 0; at < size; at += glyph.taken) {
    next_glyph(text + at, size - at, &glyph);
    bytes_append(out, glyph.shown, glyph.size);
  }
}

/* Returns the largest size up to `most` that does not split a character. `text[most]` must be readable. */
static size_t whole_characters(const char *text, size_t most) {
  size_t size = most;
  while (size > 0 && most - size < 3 && continues((unsigned char)text[size]))
    size--;
  return size;
}

/* Ends the first `length` bytes of a text that did not fit with the mark. Returns the new length. */
static size_t mark_cut(char *out, size_t size, size_t length) {
  assert(length < size);
  out[length] = '\0';
  if (size < sizeof CUT_MARK)
    return length;
  const size_t kept = whole_characters(out, MIN(length, size - sizeof CUT_MARK));
  memcpy(out + kept, CUT_MARK, sizeof CUT_MARK);
  return kept + strlen(CUT_MARK);
}

void text_copy(char *out, size_t size, struct text text) {
  if (size == 0)
    return;
  const size_t length = text.size < size ? text.size : whole_characters(text.data, size - 1);
  if (length > 0)
    memcpy(out, text.data, length);
  out[length] = '\0';
  if (length < text.size)
    mark_cut(out, size, length);
}

void text_vformat(char *out, size_t size, const char *format, va_list arguments) {
  assert(size > 0);
  if (vsnprintf(out, size, format, arguments) >= (int)size)
    mark_cut(out, size, size - 1);
}

void text_format(char *out, size_t size, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  text_vformat(out, size, format, arguments);
  va_end(arguments);
}

size_t shown_copy(char *out, size_t room, const char *text, bool lines) {
  const size_t size = strlen(text);
  size_t length = 0;
  struct glyph glyph;
  for (size_t at = 0; at < size; at += glyph.taken) {
    next_glyph(text + at, size - at, &glyph);
    if (lines && text[at] == '\n') {
      glyph.shown = text + at;
      glyph.size = 1;
    }
    if (length + glyph.size >= room)
      return mark_cut(out, room, length);
    memcpy(out + length, glyph.shown, glyph.size);
    length += glyph.size;
  }
  out[length] = '\0';
  return length;
}

/* ---- Lines ---- */

#define INDENTED_LINE_SIZE 2000

size_t text_colour_size(struct text text) {
  if (text.size < 3 || text.data[0] != '\033' || text.data[1] != '[')
    return 0;
  size_t end = 2;
  while (end < text.size && text.data[end] >= '0' && text.data[end] <= ';') /* Digits, ':' and ';' */
    end++;
  /* Programs such as grep and gcc follow each colour with a K, which erases the rest of the line. */
  return end < text.size && (text.data[end] == 'm' || text.data[end] == 'K') ? end + 1 : 0;
}

void text_remove_colours(char *text) {
  char *to = strchr(text, '\033');
  if (!to)
    return;
  for (const char *at = to, *end = at + strlen(at); at < end;) {
    const size_t colour = text_colour_size(text_make(at, (size_t)(end - at)));
    if (colour == 0)
      *to++ = *at;
    at += colour ?: 1;
  }
  *to = '\0';
}

struct text text_last_lines(struct text text, size_t lines) {
  while (text.size > 0 && text.data[text.size - 1] == '\n')
    text.size--;
  size_t start = text.size;
  for (size_t found = 0; start > 0; start--)
    if (text.data[start - 1] == '\n' && ++found == lines)
      break;
  return text_make(text.data + start, text.size - start);
}

void bytes_append_indented(struct bytes *out, struct text lines, const char *indent) {
  for (size_t start = 0, size; start < lines.size; start += size + 1) {
    const char *line = lines.data + start, *end = memchr(line, '\n', lines.size - start);
    size = end ? (size_t)(end - line) : lines.size - start;
    const bool is_cut = size > INDENTED_LINE_SIZE;
    bytes_append(out, indent, strlen(indent));
    bytes_append_shown(out, line, is_cut ? whole_characters(line, INDENTED_LINE_SIZE) : size);
    bytes_append_format(out, "%s\n", is_cut ? CUT_MARK : "");
  }
}

/* -- Escaped copies for printf arguments ----------------------------------------------------------------- */

#define KEPT_COPIES 8

static pthread_key_t copies_key;

static void free_copies(void *copies) {
  for (size_t i = 0; i < KEPT_COPIES; i++)
    bytes_free((struct bytes *)copies + i);
}

static void make_copies_key(void) {
  pthread_key_create(&copies_key, free_copies);
}

/* Returns the next of this thread's copy buffers, cleared. The buffers are freed when the thread exits. */
static struct bytes *next_copy(void) {
  static _Thread_local struct bytes copies[KEPT_COPIES];
  static _Thread_local size_t next;
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, make_copies_key);
  pthread_setspecific(copies_key, copies);
  struct bytes *copy = &copies[next++ % KEPT_COPIES];
  bytes_clear(copy);
  return copy;
}

const char *shortened(const char *text, size_t most) {
  if (!text || strnlen(text, most + 1) <= most)
    return text;
  struct bytes *copy = next_copy();
  bytes_append_format(copy, "%.*s" CUT_MARK, (int)whole_characters(text, most), text);
  return (const char *)copy->data;
}

const char *shown(const char *text) {
  if (!text || is_printable(text, strlen(text)))
    return text;
  struct bytes *copy = next_copy();
  bytes_append_shown(copy, text, strlen(text));
  bytes_append_u8(copy, 0);
  return (const char *)copy->data;
}

const char *shown_lines(const char *text) {
  if (!text || is_printable(text, strlen(text)))
    return text;
  struct bytes *copy = next_copy();
  for (;;) {
    const size_t line = strcspn(text, "\n");
    bytes_append_shown(copy, text, line);
    bytes_append_u8(copy, (uint8_t)text[line]);
    if (text[line] == '\0')
      return (const char *)copy->data;
    text += line + 1;
  }
}

const char *shown_on(FILE *out, const char *text) {
  return isatty(fileno(out)) == 1 ? shown(text) : text;
}

const char *as_utf8(const char *text) {
  struct bytes *copy = NULL;
  struct glyph glyph;
  if (!text)
    return NULL;
  const char *kept = text, *at = text;
  for (size_t left = strlen(text); left > 0; left -= glyph.taken, at += glyph.taken) {
    uint32_t character;
    next_glyph(at, left, &glyph);
    if (decode((const unsigned char *)at, left, &character) != 0)
      continue;
    if (!copy)
      copy = next_copy();
    bytes_append(copy, kept, (size_t)(at - kept));
    bytes_append(copy, glyph.shown, glyph.size);
    kept = at + glyph.taken;
  }
  if (!copy)
    return text;
  bytes_append(copy, kept, (size_t)(at - kept) + 1);
  return (const char *)copy->data;
}

/* -- Markup ---------------------------------------------------------------------------------------------- */

/* Returns NULL for a character that is written as on a terminal. */
static const char *markup_spelling(const char *at, size_t left, enum markup markup) {
  switch (*at) {
  case '&':
    return "&amp;";
  case '<':
    return "&lt;";
  case '>':
    return "&gt;";
  case '"':
    return "&quot;";
  case '\n':
    return markup == MARKUP_XML_ATTRIBUTE ? "&#10;" : "\n";
  case '\'':
    return markup == MARKUP_HTML ? "&#39;" : NULL;
  case '\t':
    return markup == MARKUP_HTML ? "\t" : NULL;
  default:
    return markup == MARKUP_HTML && utf8_length(at, left) == 0 ? "\xef\xbf\xbd" : NULL;
  }
}

void bytes_append_markup(struct bytes *out, const char *text, size_t size, enum markup markup) {
  struct glyph glyph;
  for (size_t at = 0; at < size; at += glyph.taken) {
    const char *spelling = markup_spelling(text + at, size - at, markup);
    next_glyph(text + at, size - at, &glyph);
    if (spelling)
      bytes_append(out, spelling, strlen(spelling));
    else
      bytes_append(out, glyph.shown, glyph.size);
  }
}

/* -- Shell quoting --------------------------------------------------------------------------------------- */

/* Appends the word in $'…' quoting, which bash, ksh, zsh and POSIX.1-2024 support. Bytes are escaped in octal
 * because an octal escape ends after three digits, whereas \x consumes any number of digits in some
 * shells. */
static void append_dollar_quoted(struct bytes *out, const char *word) {
  bytes_append(out, "$'", 2);
  struct glyph glyph;
  for (size_t size = strlen(word); size > 0; size -= glyph.taken, word += glyph.taken) {
    next_glyph(word, size, &glyph);
    if (*word == '\'' || *word == '\\')
      bytes_append_format(out, "\\%c", *word);
    else if (glyph.shown == word)
      bytes_append(out, word, glyph.taken);
    else
      for (size_t i = 0; i < glyph.taken; i++)
        bytes_append_format(out, "\\%03o", (unsigned char)word[i]);
  }
  bytes_append_u8(out, '\'');
}

void bytes_append_quoted(struct bytes *out, const char *text) {
  bytes_append_u8(out, '\'');
  for (const char *at = text; *at; at++)
    if (*at == '\'')
      bytes_append(out, "'\\''", 4);
    else
      bytes_append_u8(out, (uint8_t)*at);
  bytes_append_u8(out, '\'');
}

void bytes_append_shell_word(struct bytes *out, const char *word) {
  static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./,:=@%+-";
  const size_t size = strlen(word);
  if (size > 0 && strspn(word, plain) == size) {
    bytes_append(out, word, size);
    return;
  }
  if (is_printable(word, size))
    bytes_append_quoted(out, word);
  else
    append_dollar_quoted(out, word);
}

const char *shell_word(const char *word) {
  struct bytes *copy = next_copy();
  bytes_append_shell_word(copy, word);
  bytes_append_u8(copy, 0);
  return (const char *)copy->data;
}
