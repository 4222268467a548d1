#include <criterion/criterion.h>
#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/base.h"

static void expect(const char *text, const char *wanted) {
  cr_expect_str_eq(shown(text), wanted, "'%s' became '%s'", wanted, shown(text));
  cr_expect_eq(is_printable(text, strlen(text)), strcmp(text, wanted) == 0);
  cr_expect_str_eq(shown(wanted), wanted, "'%s' is escaped again", wanted);
}

Test(printable, printable_text_is_unchanged) {
  expect("", "");
  expect("/a/b c\"d'e\\n", "/a/b c\"d'e\\n");
  expect("wert 7 \u00fc \u65e5\u672c \U0001f600", "wert 7 \u00fc \u65e5\u672c \U0001f600");
  cr_assert_null(shown(NULL));
  cr_assert_null(shown_lines(NULL));
}

Test(printable, control_characters_are_escaped) {
  expect("a\nb\tc\r", "a\\nb\\tc\\r");
  expect("\x1b[31mred\x07", "\\x1b[31mred\\a");
  expect("\x7f", "\\u007f");
  expect("\xc2\x9b", "\\u009b");     /* single-character CSI */
  expect("\xe2\x80\xae", "\\u202e"); /* right-to-left override */
  expect("\xe2\x81\xa6", "\\u2066");
  expect("\xd8\x9c", "\\u061c");
  expect("\xe2\x80\xa8", "\\u2028"); /* a line separator */
}

Test(printable, invalid_utf8_is_escaped_byte_by_byte) {
  expect("\xff\xfe", "\\xff\\xfe");
  expect("\xc0\xaf", "\\xc0\\xaf");          /* an overlong encoding */
  expect("\xed\xa0\x80", "\\xed\\xa0\\x80"); /* a surrogate */
  expect("cut \xe6\x97", "cut \\xe6\\x97");
}

/* Generates eight random bytes, about half of them from sequences that need escaping or quoting. */
static void draw(struct random *random, char text[9]) {
  static const char begins[] = "\x1b\n\\'\xc2\x9b\xe2\x80\xae\xa8$ ";
  for (size_t i = 0; i < 8; i++)
    text[i] = random_below(random, 2) ? begins[random_below(random, sizeof begins - 1)]
                                      : (char)(1 + random_below(random, 255));
  text[8] = '\0';
}

Test(printable, every_function_escapes_random_text) {
  struct random random;
  random_seed(&random, 7);
  for (int round = 0; round < 20000; round++) {
    char text[9], copy[100];
    draw(&random, text);
    const char *all[] = {shown(text), shell_word(text), copy};
    const size_t length = shown_copy(copy, sizeof copy, text, false);
    cr_assert_str_eq(copy, all[0]);
    cr_assert_eq(length, strlen(copy));
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
      cr_assert(is_printable(all[i], strlen(all[i])), "%s", all[i]);
    const size_t room = 1 + random_below(&random, 20);
    const size_t cut = shown_copy(copy, room, text, false);
    const size_t mark = length >= room && room >= sizeof CUT_MARK ? strlen(CUT_MARK) : 0;
    cr_assert(mark == 0 || strcmp(copy + cut - mark, CUT_MARK) == 0);
    cr_assert(cut < room && copy[cut] == '\0' && strncmp(all[0], copy, cut - mark) == 0);
    cr_assert(is_printable(copy, cut), "truncated inside a character");
  }
}

Test(printable, as_utf8_escapes_only_invalid_bytes) {
  const char *good = "a\x1b\u202e\u00fc";
  cr_expect_eq(as_utf8(good), good);
  cr_expect_null(as_utf8(NULL));
  cr_expect_str_eq(as_utf8("a\xff\u00fc\xed\xa0\x80"), "a\\xff\u00fc\\xed\\xa0\\x80");
  cr_expect_str_eq(as_utf8("\xc3"), "\\xc3");
}

Test(printable, newlines_are_kept_on_request) {
  cr_expect_str_eq(shown_lines("a\n\x1b[1mb\n"), "a\n\\x1b[1mb\n");
  char copy[20];
  shown_copy(copy, sizeof copy, "a\n\x1b", true);
  cr_expect_str_eq(copy, "a\n\\x1b");
}

/* A shell must parse each quoted word back into the original text. */
Test(printable, shell_quoting_round_trips) {
  struct random random;
  random_seed(&random, 8);
  struct bytes command = {0}, wanted = {0};
  bytes_append_format(&command, "printf '%%s\\n'");
  for (int i = 0; i < 500; i++) {
    char text[9];
    draw(&random, text);
    bytes_append_format(&command, " %s", shell_word(i == 0 ? "" : text));
    bytes_append_format(&wanted, "%s\n", i == 0 ? "" : text);
  }
  bytes_append_u8(&command, 0);
  char *const argv[] = {(char *)"bash", (char *)"-c", (char *)command.data, NULL};
  int ends[2];
  cr_assert_eq(pipe(ends), 0);
  const pid_t child = fork();
  if (child == 0) {
    dup2(ends[1], STDOUT_FILENO);
    close(ends[0]);
    close(ends[1]);
    execvp(argv[0], argv);
    _exit(127);
  }
  close(ends[1]);
  struct bytes got = {0};
  for (ssize_t size = 1; size > 0;) {
    size = read(ends[0], bytes_reserve(&got, 4096), 4096);
    got.size += size > 0 ? (size_t)size : 0;
  }
  close(ends[0]);
  waitpid(child, NULL, 0);
  cr_assert_eq(got.size, wanted.size);
  cr_assert_eq(memcmp(got.data, wanted.data, got.size), 0);
  bytes_free(&command);
  bytes_free(&wanted);
  bytes_free(&got);
}

Test(printable, shell_words_are_quoted_only_when_needed) {
  cr_expect_str_eq(shell_word("store/mixed/20260101T000000Z"), "store/mixed/20260101T000000Z");
  cr_expect_str_eq(shell_word("a b"), "'a b'");
  cr_expect_str_eq(shell_word("it's"), "'it'\\''s'");
  cr_expect_str_eq(shell_word("a\nb"), "$'a\\012b'");
}

Test(error, arguments_of_a_message_are_escaped) {
  struct error error;
  error_set(&error, ERR_IO, "%s cannot be opened", "a\n\x1b[2Jb\\n");
  cr_expect_str_eq(error.message, "a\\n\\x1b[2Jb\\n cannot be opened");
  struct error outer;
  error_set(&outer, ERR_IO, "%s", error.message);
  cr_expect_str_eq(outer.message, error.message);
  error_set(&error, ERR_IO, "two\n%s", "lines\r");
  cr_expect_str_eq(error.message, "two\nlines\\r");
  errno = ENOENT;
  error_set_errno(&error, ERR_IO, "%s", "\x07");
  cr_expect_str_eq(error.message, "\\a: No such file or directory");
}

Test(printable, markup_stays_text) {
  static const char text[] = "<a b=\"'\">&\n\t\x1b\xff\u00e9";
  static const char *const wanted[] = {
      [MARKUP_XML] = "&lt;a b=&quot;'&quot;&gt;&amp;\n\\t\\x1b\\xff\u00e9",
      [MARKUP_XML_ATTRIBUTE] = "&lt;a b=&quot;'&quot;&gt;&amp;&#10;\\t\\x1b\\xff\u00e9",
      [MARKUP_HTML] = "&lt;a b=&quot;&#39;&quot;&gt;&amp;\n\t\\x1b\ufffd\u00e9"};
  for (enum markup markup = 0; markup < ARRAY_SIZE(wanted); markup++) {
    struct bytes out = {0};
    bytes_append_markup(&out, text, strlen(text), markup);
    bytes_append_u8(&out, 0);
    cr_expect_str_eq((const char *)out.data, wanted[markup]);
    bytes_free(&out);
  }
}
