#include "harness/common/junit/junit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/secrets/secrets.h"
#include "harness/common/junit/destination.h"

/* The file is rewritten after each of the first EAGER_CASES cases. Later cases rewrite it at most once per
 * SAVE_INTERVAL_NS, so that many cases do not take quadratic time. */
#define EAGER_CASES 20
#define SAVE_INTERVAL_NS NS_PER_S

struct case_list {
  struct bytes xml;
  size_t tests, failures, errors, skipped;
};

struct junit {
  char *path;
  const char *program; /* name of the command, such as "assay run" */
  time_t began;
  int64_t began_ns, saved_ns;
  struct case_list cases, drafts;
};

/* ---- XML ---- */

static void append_masked(struct bytes *out, const char *text, enum markup markup) {
  char *copy = xstrdup(text);
  mask_text(copy, strlen(copy), MASK_COMMAND);
  bytes_append_markup(out, copy, strlen(copy), markup);
  free(copy);
}

static void append_attribute(struct bytes *out, const char *name, const char *value) {
  bytes_append_format(out, " %s=\"", name);
  append_masked(out, value, MARKUP_XML_ATTRIBUTE);
  bytes_append_u8(out, '"');
}

/* Appends the classname attribute. For example, the program "assay run" and the group "etcd" give
 * "assay.run.etcd". */
static void append_class_name(struct bytes *out, const char *program, const char *group) {
  struct bytes name = {0};
  bytes_append_format(&name, "%s%s%s", program, group ? "." : "", group ? group : "");
  for (size_t i = 0; program[i] != '\0'; i++)
    if (program[i] == ' ')
      name.data[i] = '.';
  append_attribute(out, "classname", (const char *)name.data);
  bytes_free(&name);
}

/* The body repeats the message, because some reporters show only the body. */
static void append_body(struct bytes *out, const char *element, const struct junit_case *result) {
  bytes_append_u8(out, '>');
  append_masked(out, result->message, MARKUP_XML);
  if (result->details) {
    bytes_append_u8(out, '\n');
    append_masked(out, result->details, MARKUP_XML);
  }
  bytes_append_format(out, "</%s>", element);
}

static void append_case(struct case_list *list, const char *program, const struct junit_case *result) {
  struct bytes *out = &list->xml;
  list->tests++;
  bytes_append_format(out, "    <testcase");
  append_class_name(out, program, result->group);
  append_attribute(out, "name", result->name);
  bytes_append_format(out, " time=\"%.3f\">\n      ", result->seconds);
  if (!result->verdict) {
    list->errors++;
    bytes_append_format(out, "<error type=\"failed\"");
    append_attribute(out, "message", result->message);
    append_body(out, "error", result);
  } else if (strcmp(result->verdict, "valid") == 0) {
    bytes_append_format(out, "<system-out");
    append_body(out, "system-out", result);
  } else if (strcmp(result->verdict, "skipped") == 0) {
    list->skipped++;
    bytes_append_format(out, "<skipped");
    append_attribute(out, "message", result->message);
    bytes_append_format(out, "/>");
    if (result->details) {
      bytes_append_format(out, "<system-out");
      append_body(out, "system-out", result);
    }
  } else {
    list->failures++;
    bytes_append_format(out, "<failure");
    append_attribute(out, "type", result->verdict);
    append_attribute(out, "message", result->message);
    append_body(out, "failure", result);
  }
  if (result->warnings) {
    bytes_append_format(out, "\n      <system-err>");
    append_masked(out, result->warnings, MARKUP_XML);
    bytes_append_format(out, "</system-err>");
  }
  bytes_append_format(out, "\n    </testcase>\n");
}

/* ---- The file ---- */

static int save(struct junit *report, bool finished, struct error *error) {
  const struct case_list *cases = &report->cases;
  struct case_list pending = {0};
  if (!finished) {
    pending = report->drafts;
    pending.xml = (struct bytes){0};
    bytes_append(&pending.xml, report->drafts.xml.data, report->drafts.xml.size);
    append_case(&pending, report->program,
                &(struct junit_case){.name = "unfinished",
                                     .message = "The command did not finish: it was interrupted or killed, "
                                                "or it is still running."});
  }
  char timestamp[32];
  struct tm utc;
  strftime(timestamp, sizeof timestamp, "%Y-%m-%dT%H:%M:%S", gmtime_r(&report->began, &utc));
  struct bytes totals = {0}, out = {0};
  append_attribute(&totals, "name", report->program);
  bytes_append_format(&totals, " tests=\"%zu\" failures=\"%zu\" errors=\"%zu\" time=\"%.3f\"",
                      cases->tests + pending.tests, cases->failures + pending.failures,
                      cases->errors + pending.errors, (double)(time_monotonic_ns() - report->began_ns) / 1e9);
  bytes_append_format(&out,
                      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites%s>\n"
                      "  <testsuite%s skipped=\"%zu\" timestamp=\"%s\">\n",
                      (const char *)totals.data, (const char *)totals.data, cases->skipped + pending.skipped,
                      timestamp);
  bytes_append(&out, cases->xml.data, cases->xml.size);
  bytes_append(&out, pending.xml.data, pending.xml.size);
  bytes_append_format(&out, "  </testsuite>\n</testsuites>\n");
  const int status = file_replace(report->path, out.data, out.size, error);
  report->saved_ns = time_monotonic_ns();
  bytes_free(&pending.xml);
  bytes_free(&totals);
  bytes_free(&out);
  return status;
}

static void report_free(struct junit *report) {
  bytes_free(&report->cases.xml);
  bytes_free(&report->drafts.xml);
  free(report->path);
  free(report);
}

int junit_start(struct junit **started, const struct flag_set *set, int argc, char **argv,
                struct error *error) {
  char *path = NULL;
  int status = junit_destination_claim(set, argc, argv, &path, error);
  if (status != 0 || !path)
    return status;
  struct junit *report = xcalloc(1, sizeof *report);
  *report = (struct junit){
      .path = path, .program = set->program, .began = time(NULL), .began_ns = time_monotonic_ns()};
  struct error cause = {0};
  status = save(report, false, &cause);
  if (status == 0) {
    *started = report;
    return 0;
  }
  junit_destination_clear(path);
  report_free(report);
  return error_set(error, status, "--junit: %s; name a file in a writable directory", cause.message);
}

int junit_parse_flags(struct junit **report, const struct flag_set *set, int argc, char **argv,
                      int *positional_count) {
  struct error error = {0};
  bool help = false;
  *report = NULL;
  if (junit_start(report, set, argc, argv, &error) == 0 &&
      flags_parse(set, argc, argv, positional_count, &help, &error) == 0)
    return help ? 0 : -1;
  fprintf(stderr, "%s: %s\n", set->program, error.message);
  junit_add_error(*report, error.message);
  return EXIT_USAGE;
}

void junit_add(struct junit *report, const struct junit_case *result) {
  if (!report)
    return;
  append_case(&report->cases, report->program, result);
  /* If this write fails, the previous unfinished report stays, and junit_finish() reports the error. */
  if (report->cases.tests <= EAGER_CASES || time_monotonic_ns() - report->saved_ns >= SAVE_INTERVAL_NS)
    save(report, false, NULL);
}

void junit_set_drafts(struct junit *report, const struct junit_case *results, size_t count) {
  if (!report)
    return;
  bytes_free(&report->drafts.xml);
  report->drafts = (struct case_list){0};
  for (size_t i = 0; i < count; i++)
    append_case(&report->drafts, report->program, &results[i]);
  save(report, false, NULL);
}

void junit_add_error(struct junit *report, const char *message) {
  junit_add(report, &(struct junit_case){.name = "command", .message = message});
}

size_t junit_case_count(const struct junit *report) {
  return report ? report->cases.tests : 0;
}

int junit_finish(struct junit *report, int exit_code) {
  if (!report)
    return exit_code;
  if (exit_code != EXIT_VALID && report->cases.failures + report->cases.errors == 0) {
    char message[100];
    snprintf(message, sizeof message, "The command exited with code %d; see its standard error.", exit_code);
    junit_add_error(report, message);
  }
  struct error error = {0};
  if (save(report, true, &error) != 0) {
    fprintf(stderr, "%s: the JUnit report is incomplete: %s\n", report->program, error.message);
    if (exit_code == EXIT_VALID || exit_code == EXIT_UNKNOWN)
      exit_code = EXIT_HARNESS;
  }
  report_free(report);
  return exit_code;
}
