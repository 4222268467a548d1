/* escape_test.c: any bytes become well-formed XML 1.0, and printable text survives unchanged. */
#include <criterion/criterion.h>
#include <locale.h>
#include <string.h>
#include <wchar.h>

#include "harness/common/junit/junit.h"

#define ROUNDS 20000

/* The production Char of XML 1.0, without tab and carriage return, which a parser would normalise. */
static bool is_stable_character(wchar_t c) {
  return c == '\n' || (c >= 0x20 && c <= 0xd7ff) || (c >= 0xe000 && c <= 0xfffd) ||
         (c >= 0x10000 && c <= 0x10ffff);
}

/* Appends the character that the entity at `at` stands for. Returns the length of the entity. */
static size_t read_entity(const char *at, struct bytes *out) {
  static const char *const entities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&#10;"};
  for (size_t i = 0; i < ARRAY_SIZE(entities); i++)
    if (strncmp(at, entities[i], strlen(entities[i])) == 0) {
      bytes_append_u8(out, (uint8_t) "&<>\"\n"[i]);
      return strlen(entities[i]);
    }
  cr_assert_fail("unknown entity at %s", at);
  return 1;
}

/* Escapes the text and reads it back as a strict parser would. libc decodes the UTF-8. */
static struct bytes round_trip(const char *text, bool attribute) {
  struct bytes xml = {0}, out = {0};
  bytes_append_markup(&xml, text, strlen(text), attribute ? MARKUP_XML_ATTRIBUTE : MARKUP_XML);
  bytes_append_u8(&xml, 0);
  const char *at = (const char *)xml.data;
  if (strpbrk(at, attribute ? "<\"\n" : "<") || strstr(at, "]]>"))
    cr_assert_fail("markup in %s", at);
  while (*at != '\0') {
    wchar_t character = 0;
    const size_t size = mbrtowc(&character, at, strlen(at), &(mbstate_t){0});
    if (size > 4 || !is_stable_character(character))
      cr_assert_fail("not an XML character at %s", shown(at));
    if (character == '&') {
      at += read_entity(at, &out);
    } else {
      bytes_append(&out, at, size);
      at += size;
    }
  }
  bytes_append_u8(&out, 0);
  bytes_free(&xml);
  return out;
}

static void use_utf8(void) {
  cr_assert_not_null(setlocale(LC_CTYPE, "C.UTF-8"));
}

TestSuite(junit, .init = use_utf8);

static const char *const printable[] = {"<",  ">", "&",  "\"", "'", "]]>", "&amp;", "<!--",
                                        "\n", " ", "\\", "%s", "a", "é",   "€",     "😀"};

#define TEXT_SIZE 100

static void append(char text[TEXT_SIZE], const char *piece) {
  const size_t used = strlen(text);
  snprintf(text + used, TEXT_SIZE - used, "%s", piece);
}

Test(junit, printable_text_survives) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < ROUNDS; round++) {
    char text[TEXT_SIZE] = "";
    for (uint64_t n = random_below(&random, 12); n > 0; n--)
      append(text, printable[random_below(&random, ARRAY_SIZE(printable))]);
    struct bytes read = round_trip(text, round % 2 == 0);
    if (strcmp((const char *)read.data, text) != 0)
      cr_assert_fail("round %d: '%s' became '%s'", round, text, (const char *)read.data);
    bytes_free(&read);
  }
}

Test(junit, any_bytes_are_well_formed_and_read_as_on_a_terminal) {
  /* U+FFFE, U+FFFF, a surrogate, an overlong form, a value above U+10FFFF and a truncated sequence. */
  static const char *const forbidden[] = {"\xef\xbf\xbe", "\xef\xbf\xbf",     "\xed\xa0\x80",
                                          "\xc0\xbc",     "\xf4\x90\x80\x80", "\xe2\x82"};
  struct random random;
  random_seed(&random, 2);
  for (int round = 0; round < ROUNDS; round++) {
    char text[TEXT_SIZE] = "";
    for (uint64_t n = random_below(&random, 6); n > 0; n--) {
      append(text, printable[random_below(&random, ARRAY_SIZE(printable))]);
      append(text, (const char[]){(char)random_between(&random, 1, 255), '\0'});
      if (random_chance(&random, 0.3))
        append(text, forbidden[random_below(&random, ARRAY_SIZE(forbidden))]);
    }
    struct bytes read = round_trip(text, round % 2 == 0);
    if (strcmp((const char *)read.data, shown_lines(text)) != 0)
      cr_assert_fail("round %d: '%s' became '%s'", round, shown(text), (const char *)read.data);
    bytes_free(&read);
  }
}
