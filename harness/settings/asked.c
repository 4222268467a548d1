#include "harness/settings/asked.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/schedule/faults.h"

bool asked_is_ruled_out(const struct settings *settings, const struct fault *fault, struct error *why) {
  const struct cluster_settings *cluster = &settings->cluster;
  const struct system_description *system = cluster->system;
  struct facts facts = {.nodes = (size_t)cluster->nodes,
                        .leaderless = !system->reports_primary,
                        .external = system->external,
                        .has_commands = settings->inject != NULL};
  for (enum capability i = 0; i < CAPABILITIES; i++)
    if (CAPABILITY_BIT(i) & CAPABILITIES_OF_MEMBERS)
      facts.lacks[i] =
          cluster->journal.is_shared ? SHARED_HAS_NO_MEMBERS : system_lacks_members(system, facts.nodes, i);
  /* A single node has no other links, so its default faults must not demand these of every provider. */
  if (cluster->nodes == 1 && cluster->provider != PROVIDER_NETNS)
    facts.lacks[CAN_SHAPE_CLIENTS] = "only the netns provider can shape the links of clients";
  if (system->has_mounts)
    facts.lacks[CAN_SHAPE_CLIENTS] = MOUNTS_HAVE_NO_CLIENT_LINKS;
  if (!system->can_transfer)
    facts.lacks[CAN_TRANSFER] = "the description lacks `questions transfer`";
  if (!system->traits.reports_snapshots)
    facts.lacks[CAN_SNAPSHOT] =
        "only the reference master supports it: other systems do not report their snapshots";
  if (!cluster->old_master && cluster->old.count == 0)
    facts.lacks[CAN_OLD_BUILD] = facts.lacks[CAN_UPGRADE] =
        system->ours ? "no old build was specified (--old-master)"
                     : "no old build was specified (--old NAME=VALUE)";
  return fault_unsuitable(fault, &facts, why);
}

bool asked_is_waived(const struct settings *settings, const char *name) {
  char situation[100];
  snprintf(situation, sizeof situation, "fault:%.*s", (int)strcspn(name, "@"), name);
  return strict_allows(&settings->strict, situation);
}

static void add_name(const struct settings *settings, const char *name, const char *role,
                     struct words *names) {
  char word[200];
  snprintf(word, sizeof word, "%s%s", name, role);
  if (!words_have(names, word) && !asked_is_waived(settings, word))
    words_add(names, "%s", word);
}

/* Adds the names for which a word of a fault list stands. */
static void add_word(const struct settings *settings, const char *word, struct words *names) {
  const char *role = word + strcspn(word, "@");
  char name[100];
  snprintf(name, sizeof name, "%.*s", (int)(role - word), word);
  const bool is_group = mix_find(name) || strcmp(name, "all") == 0;
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  catalogue_select(name, faults, &count, NULL);
  for (size_t i = 0; i < count && !asked_is_waived(settings, name); i++) {
    const struct fault_description *fault = &faults[i]->description;
    if (asked_is_ruled_out(settings, faults[i], NULL) || asked_is_waived(settings, fault->family))
      continue;
    if (faults[i]->action > 0) /* The actions have nothing in common, so one does not stand for another. */
      add_name(settings, fault->name, role, names);
    else
      add_name(settings, is_group ? fault->family : name, role, names);
  }
}

static void add_list(const struct settings *settings, const char *list, struct words *names) {
  struct words words = words_of_lists((const char *const[]){list, NULL});
  for (size_t i = 0; i < words.count && !catalogue_is_swarm(list); i++) {
    words.items[i][strcspn(words.items[i], " ")] = '\0';
    add_word(settings, words.items[i], names);
  }
  words_free(&words);
}

/* Frees the names. */
static char *join(struct words *names) {
  struct bytes list = {0};
  for (size_t i = 0; i < names->count; i++)
    bytes_append_format(&list, "%s%s", i > 0 ? "," : "", names->items[i]);
  words_free(names);
  return (char *)list.data ?: xstrdup("none");
}

char *asked_to_be_available(const struct settings *settings) {
  struct words names = {0};
  if (strict_allows(&settings->strict, "unavailable-faults"))
    return join(&names);
  /* A name on the command line is refused even if the system rules it out, because that is a mistake. */
  const bool is_named = settings->nemesis_given && !settings->rounds;
  struct words given = words_of_lists((const char *const[]){is_named ? settings->nemesis : NULL, NULL});
  for (size_t i = 0; i < given.count; i++) {
    given.items[i][strcspn(given.items[i], " ")] = '\0';
    add_name(settings, given.items[i], "", &names);
  }
  words_free(&given);
  add_list(settings, settings->nemesis, &names);
  return join(&names);
}

char *asked_to_take_effect(const struct settings *settings) {
  struct words names = {0};
  /* With rounds, the list only says what is allowed. The situation `rounds` asks for each of them. */
  if (settings->rounds || strict_allows(&settings->strict, "missed-faults"))
    return join(&names);
  add_list(settings, settings->nemesis, &names);
  for (size_t i = 0; i < settings->paces.count; i++) {
    char *list = xstrdup(settings->paces.items[i]);
    *strrchr(list, '=') = '\0';
    add_list(settings, list, &names);
    free(list);
  }
  return join(&names);
}
