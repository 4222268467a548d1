#include "histories/omissions.h"

#include "histories/canonical.h"
#include "histories/jscan.h"

static char first_of(struct text json) {
  struct jscan scan = jscan_make(json.data, json.size);
  return jscan_peek(&scan);
}

static bool next_element(struct jscan *list, struct text *element) {
  return jscan_next_element(list) && jscan_skip(list, element);
}

static void append_comma(struct bytes *out, size_t start) {
  bytes_append(out, ",", out->size > start);
}

static void append_mark(struct bytes *out, size_t start) {
  append_comma(out, start);
  bytes_append(out, CUT_MARK, strlen(CUT_MARK));
}

/* A counterexample keeps an element whole, unless that is a step such as ["poll",{…}] or its map of keys. */
static bool may_be_cut(struct text element) {
  struct jscan list = jscan_make(element.data, element.size);
  struct text name;
  if (first_of(element) != '[')
    return first_of(element) == '{';
  return jscan_begin_array(&list) && next_element(&list, &name) && first_of(name) == '"';
}

static bool mark_list(struct bytes *out, struct text part, struct text whole) {
  struct jscan kept = jscan_make(part.data, part.size), all = jscan_make(whole.data, whole.size);
  struct text wanted, element;
  struct bytes marked = {};
  bool has_wanted = jscan_begin_array(&kept) && next_element(&kept, &wanted), is_in_gap = false;
  bytes_append_u8(out, '[');
  const size_t start = out->size;
  for (jscan_begin_array(&all); next_element(&all, &element);) {
    bytes_clear(&marked);
    const bool is_kept = has_wanted && (may_be_cut(wanted) || canonical_equal(wanted, element)) &&
                         omissions_mark(&marked, wanted, element);
    if (is_kept) {
      append_comma(out, start);
      bytes_append(out, marked.data, marked.size);
      has_wanted = next_element(&kept, &wanted);
    } else if (!is_in_gap) {
      append_mark(out, start);
    }
    is_in_gap = !is_kept;
  }
  bytes_append_u8(out, ']');
  bytes_free(&marked);
  return !has_wanted;
}

/* Returns the value of the member with this name, or an absent text. Also counts the members. */
static struct text find_member(struct text object, struct text raw_name, size_t *count) {
  struct jscan scan = jscan_make(object.data, object.size);
  struct jscan_string name;
  struct text value, found = {};
  *count = 0;
  for (jscan_begin_object(&scan); jscan_next_member(&scan, &name) && jscan_skip(&scan, &value); ++*count)
    if (text_equal(name.raw, raw_name))
      found = value;
  return found;
}

static bool mark_object(struct bytes *out, struct text part, struct text whole) {
  struct jscan kept = jscan_make(part.data, part.size);
  struct jscan_string name;
  struct text value;
  size_t kept_count = 0, count = 1; /* The objects differ, so `whole` has a member if `part` has none. */
  bytes_append_u8(out, '{');
  const size_t start = out->size;
  for (jscan_begin_object(&kept); jscan_next_member(&kept, &name) && jscan_skip(&kept, &value);
       kept_count++) {
    append_comma(out, start);
    bytes_append_format(out, "\"%.*s\":", (int)name.raw.size, name.raw.data);
    if (!omissions_mark(out, value, find_member(whole, name.raw, &count)))
      return false;
  }
  if (kept_count < count)
    append_mark(out, start);
  bytes_append_u8(out, '}');
  return true;
}

bool omissions_mark(struct bytes *out, struct text part, struct text whole) {
  if (!part.data || !whole.data)
    return false;
  if (canonical_equal(part, whole)) {
    bytes_append(out, part.data, part.size);
    return true;
  }
  const size_t before = out->size;
  const char kind = first_of(part) == first_of(whole) ? first_of(part) : '\0';
  const bool is_part =
      (kind == '[' && mark_list(out, part, whole)) || (kind == '{' && mark_object(out, part, whole));
  if (!is_part)
    out->size = before;
  return is_part;
}
