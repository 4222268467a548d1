#include "harness/judge/verdict/reader.h"

#include "harness/common/document.h"
#include "harness/judge/verdict/internal.h"
#include "harness/judge/verdict/upgrade.h"

struct judgement result_judgement(const json_t *result) {
  struct judgement judgement = {0};
  const json_t *one;
  size_t i;
  json_array_foreach(json_object_get(result, "findings"), i, one) {
    judgement.check = INDEX_OF(document_string(one, "check", ""), check_names, CHECK_COMPLETION);
    struct entry *entry =
        judgement_add(&judgement, INDEX_OF(document_string(one, "status", ""), status_names, IS_CAVEAT),
                      document_string(one, "class", NULL));
    entry_say(entry, "%s", document_string(one, "text", ""));
    entry_say(entry, "%s", document_string(one, "detail", ""));
    entry->is_essential = document_boolean(one, "essential", false);
    entry->is_advice = document_boolean(one, "advice", false);
    entry->warning = warning_find(document_string(one, "code", "")) ?: entry->warning;
  }
  if (judgement_lead(&judgement) && entry_verdict(judgement_lead(&judgement)) == result_verdict(result))
    return judgement;
  judgement_free(&judgement);
  return upgrade_judgement(result);
}

enum check result_check(const json_t *result) {
  struct judgement judgement = result_judgement(result);
  const enum check check = judgement_lead(&judgement)->check;
  judgement_free(&judgement);
  return check;
}

bool result_violates(const json_t *result, enum check check) {
  struct judgement judgement = result_judgement(result);
  const bool violates = judgement_find(&judgement, check, IS_VIOLATED) != NULL;
  judgement_free(&judgement);
  return violates;
}

bool result_suspects_node(const json_t *result, int number) {
  const json_t *replicas = json_object_get(result, "replica_nodes"),
               *own = json_array_get(replicas, (size_t)number - 1), *node;
  size_t i, alike = 0;
  char name[16];
  snprintf(name, sizeof name, "n%d", number);
  json_array_foreach(json_object_get(result, "not_recovered"), i, node) {
    if (document_is(node, "node", name))
      return true;
  }
  json_array_foreach(replicas, i, node) {
    alike += strcmp(document_string(node, "hash", ""), document_string(own, "hash", "")) == 0;
  }
  return own && 2 * alike <= json_array_size(replicas);
}
