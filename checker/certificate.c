/* certificate.c: writes the certificate of a valid history. checker/verify/verify.h defines the format. */
#include "checker/checker.h"

#include <stdio.h>
#include <stdlib.h>

void certificate_print(const struct history *history, const struct check_result *result, struct bytes *out) {
  const uint32_t *steps = result->steps ? result->steps : result->linearization;
  const size_t count = result->steps ? result->step_count : result->linearization_count;
  size_t *last = xmalloc((history->count + 1) * sizeof *last); /* index of each operation's last step */
  for (size_t i = 0; i < count; i++)
    last[steps[i]] = i;
  bytes_append_format(
      out, "# index of each invocation, in linearization order; operations left out took no effect\n");
  if (consistency_is_weak(result->consistency))
    bytes_append_format(out, "# verify with --consistency %s\n", consistency_name(result->consistency).text);
  if (result->steps && consistency_is_of_transactions(result->consistency))
    bytes_append_format(out, "# + marks the snapshot of a transaction that commits later\n");
  else if (result->steps)
    bytes_append_format(out, "# + marks a step of a drain that is not its last\n");
  for (size_t i = 0; i < count; i++) {
    char line[24], *end = decimal_put(line, history->operations[steps[i]].invoke_index, 1);
    if (last[steps[i]] != i)
      *end++ = '+';
    *end++ = '\n';
    bytes_append(out, line, (size_t)(end - line));
  }
  free(last);
}

int certificate_write(const struct history *history, const struct check_result *result, const char *path,
                      struct error *error) {
  if (result->verdict != VERDICT_VALID) {
    return error_set(error, ERR_BAD_INPUT, "%s: only a valid history has a certificate, this one is %s", path,
                     verdict_name(result->verdict));
  }
  if (consistency_is_invariant(result->consistency))
    return error_set(error, ERR_BAD_INPUT,
                     "%s: the level %s has no order, and so no certificate; omit --certificate", path,
                     consistency_name(result->consistency).text);
  const int descriptor = file_create(path);
  FILE *file = descriptor < 0 ? NULL : fdopen(descriptor, "w");
  if (file == NULL)
    return error_set_errno(error, ERR_IO, "%s: cannot write the certificate", path);
  struct bytes text = {0};
  certificate_print(history, result, &text);
  bool failed = fwrite(text.data, 1, text.size, file) != text.size;
  failed = fclose(file) != 0 || failed;
  const int status = failed ? error_set_errno(error, ERR_IO, "%s: cannot write the certificate", path) : 0;
  bytes_free(&text);
  return status;
}
