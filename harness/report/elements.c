#include "harness/report/elements.h"

#include <ctype.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>

void url_append(struct bytes *out, const char *text) {
  for (const unsigned char *at = (const unsigned char *)text; *at; at++)
    if ((*at < 0x80 && isalnum(*at)) || strchr("/-._~,", *at))
      bytes_append_u8(out, *at);
    else
      bytes_append_format(out, "%%%02X", *at);
}

const char *element_colour(const char *state) {
  if (strcmp(state, "valid") == 0 || strcmp(state, "found") == 0 || strcmp(state, "expected") == 0)
    return "valid";
  if (strcmp(state, "invalid") == 0 || strcmp(state, "unexpected") == 0 || strcmp(state, "new") == 0)
    return "invalid";
  if (strcmp(state, "running") == 0)
    return "running";
  return strcmp(state, "skipped") == 0 || strcmp(state, "known") == 0 ? "skipped" : "odd";
}

void element_state(struct bytes *page, const char *state) {
  html_format(page, "<span class=\"state %s\">", element_colour(state));
  html_text(page, state);
  html_raw(page, "</span>");
}

bool element_is_weak_pass(const json_t *row) {
  return document_is(row, "state", "valid") && json_array_size(json_object_get(row, "notes")) > 0;
}

void element_state_of_row(struct bytes *page, const json_t *row) {
  element_state(page, document_string(row, "state", "?"));
  if (element_is_weak_pass(row))
    html_raw(page, " <span class=\"state odd\" title=\"a note limits this pass\">note</span>");
}

void element_fact(struct bytes *page, const char *name, const char *text) {
  if (!text || !*text)
    return;
  html_raw(page, "<div>");
  html_element(page, "dt", NULL, name);
  html_element(page, "dd", NULL, text);
  html_raw(page, "</div>");
}

static const char *long_duration_text(double seconds, char out[COUNT_TEXT_SIZE]) {
  const int whole = (int)fmin(seconds + 0.5, 1e9);
  if (whole < 3600)
    snprintf(out, COUNT_TEXT_SIZE, "%d min %02d s", whole / 60, whole % 60);
  else
    snprintf(out, COUNT_TEXT_SIZE, "%d h %02d min", whole / 3600, whole / 60 % 60);
  return out;
}

const char *element_figure(const json_t *object, const char *member, char out[COUNT_TEXT_SIZE]) {
  char count[COUNT_TEXT_SIZE];
  const json_t *value = json_object_get(object, member);
  const char *text = json_string_value(value);
  if (text && fnmatch("?(*_)time", member, FNM_EXTMATCH) == 0 &&
      strlen(text) == strlen("2026-12-24T02:57:23Z")) {
    snprintf(out, COUNT_TEXT_SIZE, "%.10s %.8s", text, text + 11);
    return out;
  }
  if (!json_is_number(value) || json_number_value(value) < 0)
    return text;
  if (strcmp(member, "rate") == 0) {
    snprintf(out, COUNT_TEXT_SIZE, "%.28s/s", count_text(json_integer_value(value), count));
    return out;
  }
  if (fnmatch("*seconds", member, 0) == 0 && json_number_value(value) >= 120)
    return long_duration_text(json_number_value(value), out);
  return figure_text(member, value, out);
}

void element_value(struct bytes *page, const json_t *value) {
  if (json_is_string(value)) {
    html_text(page, json_string_value(value));
  } else if (json_is_string(json_array_get(value, 0))) {
    for (size_t i = 0; i < json_array_size(value); i++) {
      html_raw(page, i > 0 ? ", " : "");
      element_value(page, json_array_get(value, i));
    }
  } else if (value) {
    char *text = json_dumps(value, JSON_ENCODE_ANY);
    html_text(page, text ? text : "");
    free(text);
  }
}

void element_command(struct bytes *page, const char *purpose, const char *command) {
  if (!command || !*command)
    return;
  html_raw(page, "<div class=\"command\">");
  html_element(page, "p", "class=\"dim\"", purpose);
  html_element(page, "pre", NULL, command);
  html_raw(page, "</div>\n");
}

void element_link(struct bytes *page, const char *url, const char *after, const char *text) {
  if (url) {
    html_raw(page, "<a href=\"");
    html_text(page, url);
    html_format(page, "%s\">", after);
  }
  html_text(page, text);
  html_raw(page, url ? "</a>" : "");
}
