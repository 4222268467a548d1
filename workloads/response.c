#include "workloads/response.h"

#include <ctype.h>
#include <string.h>

#include "base/secrets/secrets.h"

static bool read_members(const char *line, struct parsed_response *response) {
  struct jscan json = jscan_make(line, strlen(line));
  struct jscan_string member;
  *response = (struct parsed_response){.client = -1};
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &member)) {
    struct text *text = NULL;
    if (jscan_string_is(&member, "value"))
      text = &response->value;
    else if (jscan_string_is(&member, "error"))
      text = &response->error;
    else if (jscan_string_is(&member, "node"))
      text = &response->node;
    else if (jscan_string_is(&member, "paged"))
      text = &response->paged;
    else if (jscan_string_is(&member, "fatal"))
      text = &response->fatal;
    const char first = jscan_peek(&json);
    if (jscan_string_is(&member, "type") && first == '"')
      jscan_take_string(&json, &response->type);
    else if (jscan_string_is(&member, "client") && first >= '0' && first <= '9')
      jscan_signed(&json, &response->client);
    else if (!jscan_null(&json))
      jscan_skip(&json, text);
  }
  return jscan_end(&json);
}

/* An error without blanks or signs may be a code of the model, such as "mismatch". */
static void mask_error(struct text error) {
  if (error.data && error.data[0] == '"' && strspn(error.data, "\"abcdefghijklmnopqrstuvwxyz-") < error.size)
    mask_text((char *)error.data + 1, error.size - 2, MASK_LOG);
}

bool response_parse(char *line, struct parsed_response *response) {
  mask_text(line, strlen(line), MASK_RESPONSE);
  if (!read_members(line, response))
    return false;
  mask_error(response->error);
  return true;
}

bool response_may_name_node(struct text json) {
  if (json.data[0] != '"')
    return false;
  struct text start = without_quotes(json);
  const size_t size = start.size;
  while (start.size > 0 && isdigit((unsigned char)start.data[start.size - 1]))
    start.size--;
  if (start.size == size || start.size == 0)
    return false;
  return text_equal(start, text_of("n")) || start.data[start.size - 1] == ':';
}
