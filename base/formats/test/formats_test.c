/* Tests the numbers of stored documents, and the upgrade of each older form. */
#include <criterion/criterion.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/formats/formats.h"

/* The text has ' for ". */
static json_t *parse(const char *text) {
  char *json = xstrdup(text);
  for (char *quote; (quote = strchr(json, '\''));)
    *quote = '"';
  json_t *document = json_loads(json, JSON_DECODE_ANY, NULL);
  cr_assert(document, "%s", json);
  free(json);
  return document;
}

/* Also expects that a second upgrade changes nothing. */
static void expect_member(enum stored_kind kind, const char *stored, const char *member, const char *today) {
  json_t *document = parse(stored), *expected = parse(today);
  for (int i = 0; i < 2; i++) {
    cr_assert_eq(stored_upgrade(kind, "file", document, NULL), 0);
    char *found = json_dumps(document, 0);
    cr_expect(json_equal(json_object_get(document, member) ?: json_null(), expected), "%s became %s", stored,
              found);
    free(found);
  }
  json_decref(document);
  json_decref(expected);
}

Test(formats, each_kind_opens_its_own_number_and_refuses_the_next) {
  for (enum stored_kind kind = 0; kind < STORED_OTHER; kind++) {
    json_t *document = json_object();
    stored_stamp(kind, document);
    json_t *stamped = json_deep_copy(document), *number = json_object_iter_value(json_object_iter(document));
    struct error error = {0};
    cr_expect_eq(json_integer_value(number), stored_number(kind));
    cr_expect_eq(stored_upgrade(kind, "file", document, &error), 0);
    cr_expect(json_equal(document, stamped));
    json_integer_set(number, stored_number(kind) + 1);
    cr_expect_eq(stored_upgrade(kind, "file", document, &error), ERR_UNSUPPORTED);
    cr_expect(strstr(error.message, "file has a newer format"), "%s", error.message);
    json_decref(document);
    json_decref(stamped);
  }
}

Test(formats, old_flags_get_their_new_names) {
  expect_member(
      STORED_PARAMETERS,
      "{'arguments':['assay','run','--calm','report','--calm-answer','1s','--calm-hand-over','2s','--calm-errors','3','--tls']}",
      "arguments",
      "['assay','run','--availability','report','--availability-response','1s','--availability-transfer','2s','--availability-errors','3','--tls']");
  expect_member(STORED_RESULT, "{'command':'assay run --calm off --name a--calm'}", "command",
                "'assay run --availability off --name a--calm'");
  expect_member(STORED_PARAMETERS,
                "{'arguments':['--allow','malformed-role,rejoin','--allow','unconfirmed-faults']}",
                "arguments", "['--allow','rejoin']");
}

Test(formats, a_run_keeps_the_system_that_its_name_meant) {
  char scratch[] = "/tmp/assay-formats-XXXXXX";
  cr_assert_eq(chdir(mkdtemp(scratch)), 0);
  expect_member(STORED_PARAMETERS, "{'arguments':['--system','kafka']}", "arguments", "['--system','kafka']");
  cr_assert_eq(directory_make("kafka/system", NULL) ?: directory_make("etcd/system", NULL), 0);
  expect_member(STORED_PARAMETERS, "{'arguments':['--system','kafka']}", "arguments",
                "['--system','./kafka']");
  expect_member(STORED_PARAMETERS, "{'arguments':['--system','etcd']}", "arguments", "['--system','etcd']");
  expect_member(STORED_PARAMETERS, "{'format':1,'arguments':['--system','kafka']}", "arguments",
                "['--system','kafka']");
  directory_remove(scratch, NULL);
}

Test(formats, a_run_says_what_its_release_did_not_do) {
  expect_member(STORED_PARAMETERS, "{'nodes':3}", "calm", "'off'");
  expect_member(STORED_PARAMETERS, "{'calm':'require'}", "calm", "'require'");
  expect_member(STORED_PARAMETERS, "{}", "calm", "null");
}

Test(formats, log_errors_get_messages_and_details) {
  expect_member(
      STORED_RESULT, "{'log_errors':[{'line':'a'},{'line':'b','messages':['m','n']}]}", "log_errors",
      "[{'line':'a','messages':[''],'details':{'':{'line':'a'}}},{'line':'b','messages':['m','n'],'details':{'m':{'line':'b'}}}]");
}

Test(formats, the_faults_of_a_first_plan_become_schedule_entries) {
  expect_member(
      STORED_PLAN,
      "{'plan':1,'faults':[{'fault':'clog','target':'node','node':0,'at_election':false},"
      "{'fault':'crash','target':'follower','at_election':true},{'fault':'pause','target':'all'},7]}",
      "faults",
      "[{'fault':'link-delay','targets':['n1']},{'fault':'disk-power-loss','targets':'any-follower','on':'next-election'},"
      "{'fault':'pause','targets':'all'},7]");
  expect_member(STORED_PLAN, "{'plan':2,'faults':[{'fault':'clog'}]}", "faults", "[{'fault':'clog'}]");
}
