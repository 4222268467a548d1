#include "harness/store/logs/ending.h"

#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/store/logs/excerpts.h"

#define WINDOW_BYTES (256 << 10) /* The stacks of all threads may follow a panic. */
#define ROUTINE_LINES_MAX 100    /* The length of an orderly shutdown after an error */
#define LINE_BYTES 1000

/* Go, Rust, C, Java, Python, glog, PostgreSQL, MongoDB, the sanitizers, and a shell that waits for the server
 */
#define PANIC                                                                                                            \
  "(^|[] \t])panic: |^fatal error: |panicked at |PANIC:|AssertionError|[Aa]ssert(ion)? .*fail(ed|ure)|ASSERTION FAILED|" \
  "Check failed: |Fatal assertion|Invariant failure|ERROR: [A-Za-z]+Sanitizer|Segmentation fault|\\(core dumped\\)|^Aborted$"
/* Lines that count despite a routine word. PostgreSQL logs the fatal signal of a child at the level LOG. */
#define CERTAIN_PANIC "^panic: |was terminated by signal ([4-8]|11):"
#define ROUTINE                                                                                              \
  "\\<(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|LOG)\\>|level\"?[:=] ?\"?(trace|debug|info|warn)|[Rr]ecovered"
/* A last line that only announces the exit status would make all failures look alike. */
#define FAREWELL "[Ee]xit(ing|ed)( JVM)? with (exit )?(code|status) [0-9]+[.]?$"
/* A process that is already stopping often fails again, in the same way whatever the cause. */
#define AFTERMATH                                                                                            \
  "\\<([Ww]hile|[Ww]hen|[Dd]uring|[Ff]ailed to|[Ee]rror) (stop|stopping|shut ?down|shutting down)\\>"

static bool matches(const regex_t *pattern, const char *line) {
  return regexec(pattern, line, 0, NULL, 0) == 0;
}

/* The caller frees the text. */
static char *read_window(const char *run, const char *node, int64_t from, int64_t to) {
  char name[64], *text = xcalloc(WINDOW_BYTES + 1, 1);
  snprintf(name, sizeof name, "nodes/%s/log", node);
  const int fd = log_excerpt_open(run, name);
  if (fd < 0)
    return text;
  const int64_t size = lseek(fd, 0, SEEK_END), end = to < size ? to : size;
  const int64_t start = from > end - WINDOW_BYTES ? from : end - WINDOW_BYTES;
  const ssize_t got = start < end ? pread(fd, text, (size_t)(end - start), start) : 0;
  close(fd);
  for (ssize_t i = 0; i < got; i++)
    if (text[i] == '\0' || text[i] == '\r')
      text[i] = '\n';
  mask_text(text, strlen(text), MASK_LOG);
  return text;
}

struct log_ending log_ending_of(const char *run, const char *node, int64_t from, int64_t to) {
  regex_t panics, certain, routine, farewell, aftermath;
  const int status = regcomp(&panics, PANIC, REG_EXTENDED | REG_NOSUB) |
                     regcomp(&certain, CERTAIN_PANIC, REG_EXTENDED | REG_NOSUB) |
                     regcomp(&farewell, FAREWELL, REG_EXTENDED | REG_NOSUB) |
                     regcomp(&aftermath, AFTERMATH, REG_EXTENDED | REG_NOSUB) |
                     regcomp(&routine, ROUTINE, REG_EXTENDED | REG_NOSUB);
  assert(status == 0 && from >= 0 && to >= 0);
  char *text = read_window(run, node, from, to), *state = NULL;
  const char *last = "", *notable = NULL, *panic = NULL, *sequel = "";
  size_t routine_lines = 0;
  bool is_stopping = false;
  for (char *line = strtok_r(text, "\n", &state); line; line = strtok_r(NULL, "\n", &state)) {
    line[strnlen(line, LINE_BYTES)] = '\0';
    if (last == panic && panic[strlen(panic) - 1] == ':') /* Rust has the message in the next line. */
      sequel = line;
    last = line;
    if (isspace((unsigned char)*line))
      continue;
    const bool is_certain = matches(&certain, line);
    if (!is_certain && matches(&routine, line)) {
      if (++routine_lines > ROUTINE_LINES_MAX) /* The process went on. */
        notable = panic = NULL;
      continue;
    }
    is_stopping = notable && (is_stopping || matches(&aftermath, line));
    if (!notable || (!is_stopping && !matches(&farewell, line)))
      notable = line;
    routine_lines = 0;
    if (!panic && (is_certain || matches(&panics, line))) {
      panic = line;
      sequel = "";
    }
  }
  struct log_ending ending = {.is_panic = panic != NULL};
  if (panic)
    snprintf(ending.line, sizeof ending.line, "%s%s%s", panic, *sequel ? " " : "", sequel);
  else
    snprintf(ending.line, sizeof ending.line, "%s", notable ?: last);
  regfree(&panics);
  regfree(&certain);
  regfree(&routine);
  regfree(&farewell);
  regfree(&aftermath);
  free(text);
  return ending;
}
