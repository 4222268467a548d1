/* Tests histories in memory: building, subsets and printing. */
#include <criterion/criterion.h>

#include "histories/test/parsed.h"
#include "histories/test/random_history.h"

Test(history, times_are_moved_into_order) {
  struct history *history = history_new();
  struct arguments stat = {.kind = OPERATION_STAT, .path = text_of("/")};
  struct answer answer = {0};
  for (int i = 0; i < 3; i++)
    history_complete(history, history_invoke(history, 1, 0, &stat, 5), OUTCOME_OK, &answer, 5);
  for (size_t i = 0; i < 3; i++) {
    cr_assert_eq(history->operations[i].invoke_time_ns, 5 + (int64_t)i);
    cr_assert_eq(history->operations[i].complete_time_ns, 5 + (int64_t)i);
  }
  history_free(history);
}

/* Checks a subset against the definition: an event is kept if its operation is in `keep`, except for the
 * completion of an operation in `weaken`. */
static void check_subset(const struct history *history, const bool *keep, const bool *weaken,
                         const struct history *subset) {
  size_t at = 0;
  for (size_t i = 0; i < history->count; i++) {
    if (!keep[i])
      continue;
    const struct operation *from = &history->operations[i], *to = &subset->operations[at++];
    cr_assert(text_equal(from->arguments->path, to->arguments->path));
    cr_assert(!from->arguments->path.data || from->arguments->path.data != to->arguments->path.data);
    cr_assert_eq(from->invoke_index, to->invoke_index);
    const bool open = from->complete_event == NO_EVENT || (weaken && weaken[i]);
    cr_assert_eq(to->complete_event == NO_EVENT, open);
    if (weaken && weaken[i])
      cr_assert_eq(to->outcome, OUTCOME_INFO);
    else
      cr_assert_eq(to->outcome, from->outcome);
    if (!open)
      cr_assert_eq(to->complete_index, from->complete_index);
    size_t before = 0;
    for (size_t j = 0; j < history->count; j++)
      if (keep[j]) {
        const struct operation *other = &history->operations[j];
        before += other->invoke_event < from->invoke_event;
        before += other->complete_event < from->invoke_event && !(weaken && weaken[j]);
      }
    cr_assert_eq(to->invoke_event, before);
  }
  cr_assert_eq(at, subset->count);
}

Test(history, subsets) {
  struct random random;
  random_seed(&random, 5);
  for (uint64_t seed = 0; seed < 100; seed++) {
    struct history *history = random_history(seed, 25);
    bool keep[25], weaken[25];
    for (size_t i = 0; i < 25; i++) {
      keep[i] = random_chance(&random, 0.6);
      weaken[i] = random_chance(&random, 0.2);
    }
    const bool *weakened = seed % 2 ? weaken : NULL;
    struct history *subset = history_subset(history, keep, weakened);
    check_subset(history, keep, weakened, subset);
    /* The subset must survive saving and reading. */
    const char *path = temporary_path("subset.jsonl");
    struct history *read;
    struct error error;
    cr_assert_eq(history_save(subset, path, &error), 0);
    cr_assert_eq(history_read(path, &read, NULL, &error), 0, "%s", error.message);
    assert_histories_equal(subset, read);
    remove(path);
    history_free(history);
    history_free(subset);
    history_free(read);
  }
}

/* The numbered texts seen so far, in file order. */
struct met_texts {
  const struct history *history;
  struct text *texts; /* Indexed by number */
  uint32_t highest;
};

static void meet_text(struct met_texts *met, struct text text) {
  if (!text.data) {
    cr_assert_eq(text.number, 0);
    return;
  }
  cr_assert(text.number > 0 && text.number <= met->highest + 1 && text.number <= met->history->text_count);
  if (text.number > met->highest)
    met->texts[++met->highest] = text;
  cr_assert(text_equal(text, met->texts[text.number]));
}

static void meet_arguments(struct met_texts *met, const struct arguments *arguments) {
  meet_text(met, arguments->path);
  meet_text(met, arguments->destination);
  meet_text(met, arguments->value);
  for (size_t i = 0; i < arguments->item_count; i++)
    meet_arguments(met, &arguments->items[i]);
}

static void meet_event(struct met_texts *met, const struct operation *operation, uint32_t event) {
  if (operation->invoke_event == event)
    meet_arguments(met, operation->arguments);
  if (operation->complete_event != event)
    return;
  meet_text(met, operation_output(operation));
  for (size_t i = 0; i < operation->answer->entry_count; i++)
    meet_text(met, operation->answer->entries[i].name);
}

Test(history, equal_texts_have_one_number_and_others_another) {
  const char *path = temporary_path("numbers.jsonl");
  for (uint64_t seed = 0; seed < 50; seed++) {
    struct history *history = random_history(seed, 60), *read;
    struct error error;
    cr_assert_eq(history_save(history, path, &error), 0);
    cr_assert_eq(history_read(path, &read, NULL, &error), 0, "%s", error.message);
    struct met_texts met = {.history = read, .texts = xcalloc(read->text_count + 1, sizeof *met.texts)};
    for (uint32_t event = 0; event < read->event_count; event++)
      for (size_t i = 0; i < read->count; i++)
        meet_event(&met, &read->operations[i], event);
    cr_assert_eq(met.highest, read->text_count);
    for (uint32_t i = 1; i <= met.highest; i++)
      for (uint32_t j = 1; j < i; j++)
        cr_assert(!text_equal(met.texts[i], met.texts[j]));
    /* Numbering continues after the texts that were read. */
    for (uint32_t i = 1; i <= met.highest; i++)
      cr_assert_eq(history_text(read, met.texts[i].data, met.texts[i].size).number, i);
    cr_assert_eq(history_text(read, "new", 3).number, met.highest + 1);
    free(met.texts);
    history_free(history);
    history_free(read);
  }
  remove(path);
}

/* Uses more texts than the table of recent texts holds. */
Test(history, many_texts_keep_their_numbers) {
  struct history *history = history_new();
  struct random random;
  char text[16];
  size_t wrong = 0;
  random_seed(&random, 2);
  for (uint32_t number = 1; number <= 100000; number++) {
    snprintf(text, sizeof text, "v%u", number);
    wrong += history_text(history, text, strlen(text)).number != number;
    const uint32_t earlier = 1 + (uint32_t)random_below(&random, number);
    snprintf(text, sizeof text, "v%u", earlier);
    const struct text found = history_text(history, text, strlen(text));
    wrong += found.number != earlier || !text_equal(found, text_of(text));
  }
  cr_assert_eq(wrong, 0);
  cr_assert_eq(history->text_count, 100000);
  history_free(history);
}

Test(history, names) {
  for (int i = 0; i < OPERATION_KINDS; i++)
    cr_assert_eq(operation_kind_of(text_of(operation_name((enum operation_kind)i))), i);
  for (int i = 0; i < ANSWER_CODES; i++)
    cr_assert_eq(answer_code_of(text_of(answer_name((enum answer_code)i))), i);
  cr_assert_null(operation_name(OPERATION_KINDS));
  cr_assert_eq(operation_kind_of(text_of("mkdi")), -1);
  cr_assert_eq(operation_kind_of((struct text){0}), -1);
  cr_assert(text_equal((struct text){0}, text_of(NULL)) && !text_equal((struct text){0}, text_of("")));
}

static void assert_prints(const char *lines, const char *expected) {
  struct history *history = parsed(lines);
  char text[200];
  operation_print(&history->operations[0], text, sizeof text);
  cr_assert_str_eq(text, expected);
  for (size_t size = 1; size < sizeof text; size++) {
    char cut[200];
    memset(cut, 'x', sizeof cut);
    operation_print(&history->operations[0], cut, size);
    const size_t mark = strlen(expected) >= size && size > strlen("…") ? strlen("…") : 0;
    cr_assert(strlen(cut) < size && strncmp(cut, expected, strlen(cut) - mark) == 0);
    cr_assert_str_eq(cut + strlen(cut) - mark, mark > 0 ? "…" : "");
  }
  history_free(history);
}

#define INVOKE(f, value)                                                                                     \
  "{\"time\":1,\"process\":1,\"type\":\"invoke\",\"f\":\"" f "\",\"value\":" value "}\n"
#define COMPLETE(type, f, rest) "{\"time\":2,\"process\":1,\"type\":\"" type "\",\"f\":\"" f "\"," rest "}\n"

Test(history, operations_are_printed) {
  assert_prints(
      INVOKE("stat", "{\"path\":\"/a/b\"}")
          COMPLETE("ok", "stat", "\"value\":{\"kind\":\"file\",\"creator\":17,\"version\":3,\"children\":0}"),
      "stat /a/b -> ok file, creator 17, version 3");
  assert_prints(INVOKE("rename", "{\"src\":\"/a b\",\"dst\":\"/\u00fc\"}")
                    COMPLETE("fail", "rename", "\"error\":\"exists\""),
                "rename \"/a b\" to /\u00fc -> fail exists");
  assert_prints(INVOKE("set", "{\"path\":\"/f\",\"value\":\"v\",\"if_version\":2}")
                    COMPLETE("fail", "set", "\"error\":{\"code\":\"version-mismatch\",\"version\":5}"),
                "set /f to \"v\" if version 2 -> fail version-mismatch version 5");
  assert_prints(INVOKE("mkdir", "{\"path\":\"/d\",\"parents\":true}")
                    COMPLETE("info", "mkdir", "\"error\":\"timeout\""),
                "mkdir /d with parents -> unknown (timeout)");
  assert_prints(INVOKE("list", "{\"path\":\"/d\"}")
                    COMPLETE("ok", "list",
                             "\"value\":{\"entries\":[{\"name\":\"x\",\"kind\":\"dir\"},{\"name\":\"y\"}]}"),
                "list /d -> ok [x/, y]");
  assert_prints(INVOKE("delete", "{\"path\":\"/d\",\"recursive\":true}"), "delete /d recursively -> unknown");
}
