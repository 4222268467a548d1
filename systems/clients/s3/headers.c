#include "systems/clients/s3/headers.h"

#include <ctype.h>
#include <stdlib.h>

#define BLANKS " \t\r"

static bool begins_with_any(const char *header, const char *const *starts) {
  while (*starts && !text_begins(text_of(header), text_of(*starts)))
    starts++;
  return *starts != NULL;
}

/* Returns NULL, or what is wrong with the line. */
static const char *add_header(char *line, struct words *headers) {
  static const char *const reserved[] = {"authorization:",
                                         "content-length:",
                                         "content-md5:",
                                         "content-type:",
                                         "expect:",
                                         "host:",
                                         "if-",
                                         "range:",
                                         "transfer-encoding:",
                                         "x-amz-content-sha256:",
                                         "x-amz-copy-source",
                                         "x-amz-date:",
                                         "x-amz-meta-assay:",
                                         "x-amz-security-token:",
                                         "x-amz-write-offset-bytes:",
                                         NULL};
  size_t size = 0;
  for (; isalnum((unsigned char)line[size]) || line[size] == '-' || line[size] == '_'; size++)
    line[size] = (char)tolower((unsigned char)line[size]);
  if (size == 0 || line[size++] != ':' || line[size + strspn(line + size, BLANKS)] == '\0')
    return "is malformed; write one 'Name: value' on each line";
  if (begins_with_any(line, reserved))
    return "has a header that only Assay may set; remove it";
  if (text_begins(text_of(line), text_of("x-amz-object-lock-")))
    return "would lock the test data against its removal; remove it";
  for (size_t i = 0; i < headers->count; i++)
    if (strncmp(headers->items[i], line, size) == 0)
      return "repeats a header; join the values with a comma";
  struct bytes header = {0};
  char *rest;
  bytes_append(&header, line, size);
  for (char *word = strtok_r(line + size, BLANKS, &rest); word; word = strtok_r(NULL, BLANKS, &rest))
    bytes_append_format(&header, "%s%s", header.size > size ? " " : "", word);
  words_add(headers, "%s", (const char *)header.data);
  const bool is_text = is_printable((const char *)header.data, header.size);
  bytes_free(&header);
  return is_text ? NULL : "contains a control character; remove it";
}

int s3_headers_parse(const char *lines, struct words *headers, struct error *error) {
  char *copy = xstrdup(lines);
  const char *problem = NULL;
  int number = 0;
  for (char *rest = copy; rest && !problem; number++) {
    char *line = strsep(&rest, "\n");
    line += strspn(line, BLANKS);
    if (line[0] != '\0')
      problem = add_header(line, headers);
  }
  free(copy);
  return problem ? error_set(error, ERR_BAD_INPUT, "line %d of S3_HEADERS %s", number, problem) : 0;
}

bool s3_header_applies(const char *header, const struct s3_request *request) {
  static const char *const of_new_objects[] = {"cache-control:",
                                               "content-",
                                               "expires:",
                                               "x-amz-acl:",
                                               "x-amz-grant-",
                                               "x-amz-meta-",
                                               "x-amz-server-side-encryption",
                                               "x-amz-storage-class:",
                                               "x-amz-tagging:",
                                               NULL};
  if (text_begins(text_of(header), text_of("x-amz-server-side-encryption-customer-")))
    return request->key && strcmp(request->method, "DELETE") != 0;
  if (!begins_with_any(header, of_new_objects))
    return true;
  const char *parameter = request->query[0].name;
  return request->key &&
         (parameter ? strcmp(parameter, "uploads") == 0 : strcmp(request->method, "PUT") == 0);
}
