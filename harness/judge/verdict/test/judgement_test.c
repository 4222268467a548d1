/* Random lists of findings: the verdict is the worst, the sentence is one short line, and nothing is lost. */
#include <criterion/criterion.h>

#include "harness/judge/verdict/test/printed.h"

static const char *add_random(struct judgement *judgement, struct random *random) {
  static const char *const words[] = {" word", "é€", "\n  ", "\033", ".", "\xff", "unbrokenunbroken"};
  const enum entry_status status = (enum entry_status)random_below(random, STATUSES);
  judgement->check = (enum check)random_below(random, CHECKS);
  struct entry *entry = judgement_add(judgement, status, NULL);
  for (uint64_t left = random_below(random, 90); left > 0; left--)
    entry_append(entry, "%s", words[random_below(random, ARRAY_SIZE(words))]);
  entry_append(entry, "<%zu>.", judgement->count - 1);
  entry->is_essential = status == IS_UNEXERCISED && random_below(random, 2);
  if (status == IS_UNDECIDED)
    return entry->check == CHECK_HARNESS ? "2 none" : "3 unknown";
  if (status == IS_VIOLATED)
    return "1 invalid";
  return entry->is_essential ? "4 vacuous" : "5 valid";
}

Test(judgement, a_cut_headline_closes_its_quote) {
  for (int is_quoted = 0; is_quoted < 2; is_quoted++) {
    struct judgement judgement = {.check = CHECK_LOG};
    struct entry *entry = judgement_add(&judgement, IS_VIOLATED, NULL);
    entry_say(entry, is_quoted ? "n1 logged \"" : "n1 logged \"a\"");
    for (int i = 0; i < 150; i++)
      entry_append(entry, " x");
    const struct sentence sentence = judgement_sentence(&judgement);
    const char *end = is_quoted ? "x …\"." : "x …";
    cr_expect_str_eq(sentence.text + strlen(sentence.text) - strlen(end), end);
    judgement_free(&judgement);
  }
}

Test(judgement, every_finding_survives_the_way_to_the_user) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 3000; round++) {
    struct judgement judgement = {.check = CHECK_HISTORY};
    const char *worst = "5 valid";
    entry_say(judgement_add(&judgement, IS_HELD, NULL), "Linearizable.");
    const size_t count = 1 + random_below(&random, 7);
    while (judgement.count < count) {
      const char *verdict = add_random(&judgement, &random);
      worst = *verdict < *worst ? verdict : worst;
    }
    json_t *result = json_object();
    judgement_conclude(&judgement, result);
    const char *sentence = document_string(result, "sentence", "\n");
    cr_assert_str_eq(result_verdict_name(result, "none"), worst + 2);
    cr_assert(strlen(sentence) <= 200 && is_printable(sentence, strlen(sentence)), "%s", sentence);
    judgement = result_judgement(result);
    cr_assert_eq(judgement.count, count);
    FOR_EACH_ENTRY (entry, &judgement) {
      char mark[30];
      snprintf(mark, sizeof mark, "<%td>", entry - judgement.entries);
      if (entry->status != IS_HELD && (entry->status != IS_UNEXERCISED || *worst == '5'))
        cr_assert(strstr(printed(result), mark), "no %s: %s", mark, printed(result));
    }
    judgement_free(&judgement);
    json_decref(result);
  }
}
