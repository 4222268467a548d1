/* assay-verify HISTORY CERTIFICATE: checks that the certificate proves the history linearizable.
 *
 * Exit codes: 0 accepted, 1 refused, 2 accepted but the history has no operations, 3 an input cannot be read,
 * 64 wrong usage. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <jansson.h>

#include "base/version.h"
#include "checker/verify/calls.h"
#include "checker/verify/verify.h"
#include "histories/history_flags.h"

static void print_json(const struct history *history, const struct verification *verification) {
  json_t *object =
      json_pack("{s:b, s:I, s:I, s:s, s:s}", "accepted", verification->accepted, "operations",
                (json_int_t)history->count, "executed", (json_int_t)verification->executed, "model",
                verification->model, "consistency", consistency_name(verification->consistency).text);
  if (!verification->accepted) {
    json_object_set_new(object, "reason", json_string(verification->message));
    json_object_set_new(object, "index", json_integer((json_int_t)verification->index));
    json_object_set_new(object, "line",
                        verification->line ? json_integer((json_int_t)verification->line) : json_null());
  }
  json_dumpf(object, stdout, JSON_COMPACT);
  putchar('\n');
  json_decref(object);
}

static void print_text(const char *history_path, const char *certificate_path, const struct history *history,
                       const struct verification *verification) {
  const bool is_weak = consistency_is_weak(verification->consistency);
  const bool of_objects = strcmp(verification->model, "fs") != 0;
  if (verification->accepted)
    printf("accepted: in this order, %" PRIu64 " operations explain all %zu of %s%s%s%s%s%s\n",
           verification->executed, history->count, shown(history_path),
           of_objects ? ", using the model " : "", of_objects ? verification->model : "",
           verification->keys_in_values ? " with keys in values" : "", is_weak ? ", so the history is " : "",
           is_weak ? consistency_phrase(verification->consistency).text : "");
  else if (verification->line)
    printf("refused: %s:%" PRIu64 ": %s\n", shown(certificate_path), verification->line,
           verification->message);
  else
    printf("refused: %s: %s\n", shown(certificate_path), verification->message);
}

static int fail(const struct error *error) {
  fprintf(stderr, "assay-verify: %s\n", error->message);
  return EXIT_HARNESS;
}

/* Rejects a directory with a hint. Other commands accept the directory of a run, so this mistake is
 * likely. */
static int refuse_directory(const char *path, const char *what, const char *name, struct error *error) {
  struct stat info;
  if (stat(path, &info) != 0 || !S_ISDIR(info.st_mode))
    return 0;
  char *file = path_join(path, name);
  error_set(error, ERR_BAD_INPUT, "%s is a directory: give the %s file itself; in a run that is %s", path,
            what, shell_word(file));
  free(file);
  return ERR_BAD_INPUT;
}

static int verify(const char *history_path, const char *certificate_path, const struct history_flags *flags,
                  bool json) {
  struct history *history;
  struct error error;
  if (refuse_directory(history_path, "history", "history.jsonl", &error) != 0 ||
      refuse_directory(certificate_path, "certificate", "certificate", &error) != 0 ||
      history_read_as(history_path, &flags->reading, &history, NULL, &error) != 0)
    return fail(&error);
  warnings_print(&history->warnings, "assay-verify");
  int code = EXIT_HARNESS;
  struct bytes certificate = {0};
  struct verification verification;
  int result = file_read(certificate_path, &certificate, &error);
  if (result == 0)
    result = verify_certificate_from(history, flags->initial, certificate_path, text_of_bytes(&certificate),
                                     &verification, &error);
  if (result == ERR_UNSUPPORTED) {
    fprintf(stderr, "assay-verify: %s: %s\n", shown(history_path), error.message);
  } else if (result != 0) {
    fail(&error);
  } else {
    if (json)
      print_json(history, &verification);
    else
      print_text(history_path, certificate_path, history, &verification);
    if (verification.accepted)
      code = history->count == 0 ? EXIT_UNKNOWN : EXIT_VALID;
    else
      code = EXIT_INVALID;
  }
  bytes_free(&certificate);
  history_free(history);
  return code;
}

int main(int argc, char **argv) {
  if (version_print_if_requested("assay-verify", argc, argv))
    return 0;
  bool json = false;
  struct history_flags history = {0};
  struct flag flags[1 + HISTORY_FLAGS] = {
      {"json", FLAG_BOOL, &json, NULL, "print one JSON object", 0, 0},
  };
  history_flags_declare(&history, flags + 1);
  const struct flag_set set = {
      .program = "assay-verify",
      .summary =
          "Checks a certificate of linearizability against its history, independently of the checker.\n"
          "Pass the same flags for reading the history as to assay check.\n"
          "Exit codes: 0 accepted, 1 refused, 2 accepted but the history has no operations,\n"
          "3 an input cannot be read, 64 wrong usage.",
      .positional = "HISTORY CERTIFICATE",
      .flags = flags,
      .count = ARRAY_SIZE(flags) - PROGRAM_FLAGS,
  };
  int positional;
  int code = flags_parse_or_exit_code(&set, argc, argv, &positional);
  if (code >= 0)
    return code;
  if (positional != 2) {
    fprintf(stderr, "assay-verify: expected a history and a certificate: assay-verify HISTORY CERTIFICATE\n");
    return EXIT_USAGE;
  }
  struct error error = {0};
  code = history_flags_take(&history, &error) == 0 ? verify(argv[1], argv[2], &history, json) : EXIT_USAGE;
  if (error.code != 0)
    fprintf(stderr, "assay-verify: %s\n", error.message);
  history_flags_free(&history);
  return code;
}
