#include "base/process/panics.h"

#include <ctype.h>
#include <errno.h>
#include <regex.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/process/assertions.h"

#define LINE_BYTES 1000       /* The rest of a longer line is ignored. */
#define TRACE_BYTES 2000      /* How far after its message Go's stack trace may begin */
#define CHUNK_BYTES (1 << 20) /* Of a file, searched at once */
#define ROUTINE_LINES_MAX 100 /* The length of an orderly shutdown after an error */

/* ---- Signals ---- */

static const struct {
  int number;
  const char *name, *description;
} fatal_signals[] = {{SIGSEGV, "SIGSEGV", "Segmentation fault"},    {SIGBUS, "SIGBUS", "Bus error"},
                     {SIGILL, "SIGILL", "Illegal instruction"},     {SIGFPE, "SIGFPE", "Floating point"},
                     {SIGTRAP, "SIGTRAP", "Trace/breakpoint trap"}, {SIGABRT, "SIGABRT", "Aborted"}};

bool signal_is_fatal(int number) {
  for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++)
    if (fatal_signals[i].number == number)
      return true;
  return false;
}

/* Returns the signal in a text that one of the rules for signals has matched. */
static int signal_in(const char *text) {
  for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++)
    if (strstr(text, fatal_signals[i].name) || strcasestr(text, fatal_signals[i].description))
      return fatal_signals[i].number;
  return (int)strtol(text + strcspn(text, "0123456789"), NULL, 10);
}

/* ---- Lines that prove a panic ---- */

#define FATAL_NUMBER "([4-8]|11)\\>"
#define FATAL_NAME "SIG(SEGV|BUS|ILL|FPE|TRAP|ABRT)\\>"
#define ENDED "(terminated|killed|exited|crashed|died) (by|on|with|from) "
/* dash prints the description alone, and bash between the pid and the command. */
#define OF_SHELL(description) "^" description "( \\(core dumped\\))?$|line [0-9]+: +[0-9]+ " description

/* A server that goes on may well log words such as "panic" or "assertion failed". Each pattern therefore has
 * the exact form in which a runtime, a shell or a supervisor reports the end of a thread or process. */
static const struct rule {
  const char *keyword; /* Is in every match, and has at least four bytes. */
  const char *pattern;
  enum panic_kind kind;
  bool needs_trace;     /* Go's stack trace must follow. */
  bool may_be_reported; /* The server may have caught it, so the line must not be routine. */
} rules[] = {
    {"assay: ", LOGGED_PANIC},
    {"assay: ", LOGGED_SIGNAL "signal " FATAL_NUMBER, PANIC_SIGNAL},
    {"assay: ", LOGGED_ERASURE, PANIC_ERASURE},
    /* Go. A supervisor may put a name or a time before each line, or wrap it in JSON. */
    {"panic: ", "^panic: "},
    {"panic: ", "panic: runtime error", .may_be_reported = true},
    {"panic: ", "[] |\"]panic: ", .needs_trace = true, .may_be_reported = true},
    /* Other servers also write "fatal error: ", when they exit on purpose. */
    {"fatal error: ", "(^|[] |\"])fatal error: ", .needs_trace = true},
    {"fatal error: ",
     "^fatal error: (concurrent map|all goroutines|unexpected signal|sync: |stack overflow)"},
    /* Rust, glibc, musl, Python, Java, glog and the sanitizers */
    {"panicked at ", "thread '.*'.* panicked at "},
    {"Assertion", ": Assertion [`'].*' failed"},
    {"Assertion", "^Assertion failed: "},
    {"Assertion", "^AssertionError|^Exception in thread .*AssertionError"},
    {"Check failed: ", "^F[0-9]{4}.*Check failed: "},
    {"Sanitizer", "ERROR: (Address|Memory|Thread|UndefinedBehavior)Sanitizer: "},
    /* Redis, PostgreSQL, MongoDB and the JVM abort after these, but a kill may come during their report. */
    {"ASSERTION FAILED", "=== ASSERTION FAILED ===$"},
    {"Guru Meditation", " # Guru Meditation: "},
    {"PANIC:  ", "[] ]PANIC:  [a-z]"},
    {"Invariant failure", "\"s\":\"F\".*\"Invariant failure"},
    {"Fatal assertion", "\"s\":\"F\".*\"Fatal assertion"},
    {"fatal error has", "^# A fatal error has been detected by the Java"},
    /* Shells */
    {"Segmentation fault", OF_SHELL("Segmentation fault"), PANIC_SIGNAL},
    {"Bus error", OF_SHELL("Bus error"), PANIC_SIGNAL},
    {"Illegal instruction", OF_SHELL("Illegal instruction"), PANIC_SIGNAL},
    {"Floating point", OF_SHELL("Floating point exception"), PANIC_SIGNAL},
    {"Trace/breakpoint", OF_SHELL("Trace/breakpoint trap"), PANIC_SIGNAL},
    {"Aborted", OF_SHELL("Aborted"), PANIC_SIGNAL},
    /* PostgreSQL, nginx, Redis, MySQL, supervisord and supervisors in Go */
    {"signal", "(" ENDED "|got )signal:? " FATAL_NUMBER, PANIC_SIGNAL},
    {" SIG", ENDED "(signal:? )?" FATAL_NAME, PANIC_SIGNAL},
    {"signal", "signal: (segmentation fault|bus error|aborted \\(core dumped)", PANIC_SIGNAL},
};

enum word_list { ENDING_PANIC, ROUTINE, SETTING, FAREWELL, AFTERMATH, WORD_LISTS };

static const char *const word_patterns[WORD_LISTS] = {
    /* Panics that need an exit as further evidence: Go, Rust, C, Java, glog, PostgreSQL, MongoDB and shells
     */
    [ENDING_PANIC] =
        "(^|[] \t])panic: |panicked at |PANIC:|AssertionError|[Aa]ssert(ion)? .*fail(ed|ure)|ASSERTION FAILED|"
        "Check failed: |Fatal assertion|Invariant failure|Segmentation fault|\\(core dumped\\)",
    [ROUTINE] = "\\<(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|LOG)\\>|level\"?[:=] ?\"?(trace|debug|info|warn)|"
                "[Rr]ecovered",
    /* Servers print their configuration when they start. */
    [SETTING] = "panic: (true|false|on|off|[0-9]+)$",
    /* A last line that only announces the exit status would make all failures look alike. */
    [FAREWELL] = "[Ee]xit(ing|ed)( JVM)? with (exit )?(code|status) [0-9]+[.]?$",
    /* A process that is already stopping often fails again, in the same way whatever the cause. */
    [AFTERMATH] =
        "\\<([Ww]hile|[Ww]hen|[Dd]uring|[Ff]ailed to|[Ee]rror) (stop|stopping|shut ?down|shutting down)\\>"};

/* Each pattern is compiled at its first use, because most logs need few of them. Not for several threads. */
static const regex_t *compiled(const char *pattern, size_t index) {
  static regex_t patterns[ARRAY_SIZE(rules) + WORD_LISTS];
  static bool is_compiled[ARRAY_SIZE(patterns)];
  assert(index < ARRAY_SIZE(patterns));
  if (!is_compiled[index])
    is_compiled[index] = regcomp(&patterns[index], pattern, REG_EXTENDED) == 0;
  assert(is_compiled[index]);
  return &patterns[index];
}

static bool has_words(const char *line, enum word_list list) {
  return regexec(compiled(word_patterns[list], ARRAY_SIZE(rules) + list), line, 0, NULL, 0) == 0;
}

/* Returns the first rule that matches a line, or NULL. `rest` is the text after that line. */
static const struct rule *rule_of(const char *line, const char *rest, regmatch_t *match) {
  for (size_t i = 0; i < ARRAY_SIZE(rules); i++) {
    const struct rule *rule = &rules[i];
    if (!strstr(line, rule->keyword) || regexec(compiled(rule->pattern, i), line, 1, match, 0) != 0)
      continue;
    if (rule->needs_trace && !memmem(rest, strnlen(rest, TRACE_BYTES), "goroutine ", strlen("goroutine ")))
      continue;
    if (rule->may_be_reported && has_words(line, ROUTINE))
      continue;
    return has_words(line, SETTING) ? NULL : rule;
  }
  return NULL;
}

/* The class of a panic depends on all these bytes, so the mark follows them. */
static void copy_line(const char *line, char out[PANIC_LINE_SIZE]) {
  snprintf(out, PANIC_LINE_SIZE, "%.*s%s", PANIC_LINE_BYTES, line,
           strlen(line) > PANIC_LINE_BYTES ? CUT_MARK : "");
}

/* Rust and Redis have the message in the next line. */
static void copy_with_sequel(const char *line, const char *rest, char out[PANIC_LINE_SIZE]) {
  rest += strspn(rest, "\n");
  char joined[LINE_BYTES];
  if (*line && strchr(":=", line[strlen(line) - 1]) && *rest) {
    snprintf(joined, sizeof joined, "%s %.*s", line, (int)strcspn(rest, "\n"), rest);
    line = joined;
  }
  copy_line(line, out);
}

static bool find_in_line(const char *line, const char *rest, struct panic *panic) {
  regmatch_t match;
  const struct rule *rule = rule_of(line, rest, &match);
  if (!rule)
    return false;
  *panic = (struct panic){.kind = rule->kind};
  if (rule->kind == PANIC_SIGNAL) {
    char words[LINE_BYTES + 1];
    snprintf(words, sizeof words, "%.*s", (int)(match.rm_eo - match.rm_so), line + match.rm_so);
    panic->signal = signal_in(words);
  }
  const char *quoted = strcmp(rule->pattern, LOGGED_PANIC) == 0 ? strstr(line + match.rm_eo, ": ") : NULL;
  if (!quoted) {
    copy_with_sequel(line, rest, panic->line);
    return true;
  }
  /* A line from another file has the same class as if it had been in this one. */
  quoted += strlen(": ");
  if (!find_in_line(quoted, "", panic))
    copy_line(quoted, panic->line);
  return true;
}

bool panic_names_only_signal(const char *line) {
  struct panic panic;
  return find_in_line(line, "", &panic) && panic.kind == PANIC_SIGNAL;
}

/* ---- Searching a file ---- */

static void blank_lines_from(char *text, const char *start) {
  for (char *at = text; (at = strstr(at, start));)
    while (*at != '\n' && *at != '\0')
      *at++ = '\n';
}

/* Reads a string whose lines all end with a newline. A NUL, as a power loss leaves it, ends a line too. */
static size_t read_lines(int fd, char *text, size_t capacity, int64_t offset) {
  const ssize_t got = pread(fd, text, capacity, offset);
  const size_t size = got > 0 ? (size_t)got : 0;
  for (char *at = text; (at = memchr(at, '\0', size - (size_t)(at - text)));)
    while (at < text + size && *at == '\0') /* A preallocated file has long runs of them. */
      *at++ = '\n';
  for (char *at = text; (at = memchr(at, '\r', size - (size_t)(at - text)));)
    *at = '\n';
  text[size] = '\0';
  /* An assertion's name or details may quote a panic. */
  blank_lines_from(text, LOGGED_ASSERTION);
  blank_lines_from(text, SDK_BANNER);
  return size;
}

static uint16_t hash_of_start(const char *text) {
  uint32_t start;
  memcpy(&start, text, sizeof start);
  return (uint16_t)(start * UINT32_C(0x9E3779B1) >> 16);
}

/* By hash_of_start(): whether a keyword may begin with those bytes. */
static bool may_begin[UINT16_MAX + 1];

static void index_keywords(void) {
  for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
    may_begin[hash_of_start(rules[i].keyword)] = true;
}

/* Returns the first keyword that begins before `end`, or NULL. A log may have gigabytes, so one pass looks
 * for all keywords. Three bytes after `end` must be readable. */
static const char *find_keyword(const char *text, const char *end) {
  for (; text < end; text++) {
    if (!may_begin[hash_of_start(text)])
      continue;
    for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
      if (*text == *rules[i].keyword && strncmp(text, rules[i].keyword, strlen(rules[i].keyword)) == 0)
        return text;
  }
  return NULL;
}

/* Searches the lines that begin before `end`. */
static void search_chunk(const struct panic_search *search, const char *text, const char *end) {
  for (const char *next = text, *keyword; (keyword = find_keyword(next, end));) {
    /* A long line, such as one of dots that show progress, must not hide a panic at its end. */
    const char *start = keyword;
    while (start > next && start[-1] != '\n' && keyword - start < LINE_BYTES / 2)
      start--;
    next = start + strnlen(start, LINE_BYTES);
    next = memchr(keyword, '\n', (size_t)(next - keyword)) ?: next;
    char line[LINE_BYTES + 1];
    snprintf(line, sizeof line, "%.*s", (int)(next - start), start);
    struct panic panic;
    if (!find_in_line(line, next, &panic))
      continue;
    panic.offset = search->offset + (start - text);
    search->found(search->context, &panic);
  }
}

/* A log that is truncated while its writer keeps its offset, as by a rotation, may begin with a hole of
 * gigabytes. */
static int64_t skip_hole(int fd, int64_t offset) {
  const int64_t size = lseek(fd, 0, SEEK_END), data = lseek(fd, offset, SEEK_DATA);
  return MAX(offset, data < 0 && errno == ENXIO ? size : data);
}

void panics_search(struct panic_search *search) {
  index_keywords();
  const size_t capacity = CHUNK_BYTES + TRACE_BYTES;
  char *text = xcalloc(capacity + sizeof(uint32_t), 1);
  for (bool has_more = true; has_more;) {
    search->offset = skip_hole(search->fd, search->offset);
    const size_t size = read_lines(search->fd, text, capacity, search->offset);
    has_more = size == capacity;
    /* The rest of a full chunk only shows what follows its last line. */
    size_t searched = has_more ? CHUNK_BYTES : size;
    const char *newline = memrchr(text, '\n', searched);
    if (newline && (has_more || !search->is_final))
      searched = (size_t)(newline - text) + 1;
    else if (!has_more && !search->is_final)
      searched = 0;
    search_chunk(search, text, text + searched);
    search->offset += (int64_t)searched;
  }
  free(text);
}

/* ---- The lines before an exit ---- */

char *log_ending_read(int fd, int64_t from, int64_t to) {
  assert(from >= 0 && to >= 0);
  char *text = xcalloc(ENDING_BYTES + 1, 1);
  const int64_t size = lseek(fd, 0, SEEK_END), end = to < size ? to : size;
  const int64_t start = from > end - ENDING_BYTES ? from : end - ENDING_BYTES;
  if (start < end)
    read_lines(fd, text, (size_t)(end - start), start);
  return text;
}

struct log_ending log_ending_in(char *text) {
  struct log_ending ending = {0};
  const char *last = "", *notable = NULL;
  char *rest = NULL;
  size_t routine_lines = 0;
  bool is_stopping = false;
  for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
    line[strnlen(line, LINE_BYTES)] = '\0';
    /* This line races with the words of a shell for the same signal, which would make the result vary. */
    if (strstr(line, LOGGED_SIGNAL))
      continue;
    last = line;
    if (isspace((unsigned char)*line))
      continue;
    struct panic panic;
    const bool is_certain = find_in_line(line, rest, &panic) && panic.kind != PANIC_ERASURE;
    if (!is_certain && has_words(line, ROUTINE)) {
      if (++routine_lines > ROUTINE_LINES_MAX) { /* The process went on. */
        notable = NULL;
        ending.is_panic = false;
      }
      continue;
    }
    is_stopping = notable && (is_stopping || has_words(line, AFTERMATH));
    if (!notable || (!is_stopping && !has_words(line, FAREWELL)))
      notable = line;
    routine_lines = 0;
    if (ending.is_panic)
      continue;
    ending.is_panic = is_certain || (has_words(line, ENDING_PANIC) && !has_words(line, SETTING));
    ending.offset = (size_t)(line - text);
    if (is_certain)
      memcpy(ending.line, panic.line, sizeof ending.line);
    else
      copy_with_sequel(line, rest, ending.line);
  }
  if (!ending.is_panic)
    copy_line(notable ?: last, ending.line);
  return ending;
}
