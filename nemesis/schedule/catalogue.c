/* catalogue.c: the list of all faults, with lookup by name and by family. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/schedule/planner.h"

static const struct fault_table *const tables[] = {
    &partition_faults, &process_faults,  &lifecycle_faults,   &link_faults,       &clock_faults,
    &disk_faults,      &snapshot_faults, &resource_faults,    &membership_faults, &zookeeper_faults,
    &store_faults,     &command_faults,  &crash_point_faults, &upgrade_faults};

static size_t catalogue(const struct fault **faults) {
  size_t count = 0;
  for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
    for (size_t k = 0; k < tables[i]->count; k++) {
      assert(count < FAULTS_MAX);
      faults[count++] = &tables[i]->faults[k];
    }
  return count;
}

const struct fault *catalogue_find(const char *name) {
  for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
    for (size_t k = 0; k < tables[i]->count; k++)
      if (strcmp(tables[i]->faults[k].description.name, name) == 0)
        return &tables[i]->faults[k];
  return NULL;
}

const struct fault_description *fault_list(void) {
  static struct fault_description list[FAULTS_MAX + 1];
  const struct fault *faults[FAULTS_MAX];
  const size_t count = catalogue(faults);
  for (size_t i = 0; i < count; i++)
    list[i] = faults[i]->description;
  list[count] = (struct fault_description){0};
  return list;
}

/* Appends the names that a fault list may contain, except single faults: "none, all, partition, pause, …". */
static void name_families(struct bytes *text) {
  const struct fault *faults[FAULTS_MAX];
  const size_t count = catalogue(faults);
  bytes_append_format(text, "none, all, " SWARM);
  for (const struct fault_mix *mix = fault_mixes(); mix->name; mix++)
    bytes_append_format(text, ", %s", mix->name);
  for (size_t i = 0; i < count; i++)
    if (i == 0 || strcmp(faults[i]->description.family, faults[i - 1]->description.family) != 0)
      bytes_append_format(text, ", %s", faults[i]->description.family);
}

static int refuse_action(const char *word, struct error *error) {
  struct bytes names = {0};
  for (size_t i = 1; i < command_faults.count; i++)
    bytes_append_format(&names, "%s%s", i > 1 ? ", " : "", command_faults.faults[i].description.name);
  error_set(error, ERR_BAD_INPUT, "unknown fault '%s'; the system's description has %s", shortened(word, 60),
            names.data ? (const char *)names.data : "no line 'action NAME COMMAND'");
  bytes_free(&names);
  return ERR_BAD_INPUT;
}

/* Returns true if the comma-separated list contains `word`. Spaces around words are ignored. */
static bool list_has(const char *list, const char *word) {
  for (const char *at = list; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
    at += strspn(at, " ");
    if (strcspn(at, " ,") == strlen(word) && strncmp(at, word, strlen(word)) == 0)
      return true;
  }
  return false;
}

bool catalogue_is_swarm(const char *list) {
  return list_has(list, SWARM);
}

int catalogue_select(const char *list, const struct fault **faults, size_t *count, struct error *error) {
  const struct fault *all[FAULTS_MAX];
  const size_t all_count = catalogue(all);
  const bool only_swarm = strcmp(list, SWARM) == 0;
  bool selected[FAULTS_MAX] = {false};
  char *copy = xstrdup(only_swarm ? "all" : list), *rest = copy;
  int status = 0;
  for (char *word; status == 0 && (word = strsep(&rest, ","));) {
    word += strspn(word, " ");
    char *space = word + strcspn(word, " ");
    if (space[strspn(space, " ")] != '\0') {
      status = error_set(error, ERR_BAD_INPUT, "'%s' names several faults: separate them with commas",
                         shortened(word, 60));
      break;
    }
    *space = '\0';
    char *role = strchr(word, '@');
    if (role)
      *role = '\0';
    const struct fault_mix *mix = mix_find(word);
    const char *names = mix ? mix->faults : word;
    bool known = !role && (strcmp(word, "none") == 0 || strcmp(word, SWARM) == 0);
    for (size_t i = 0; i < all_count; i++)
      if ((list_has(names, "all") && !all[i]->named_only) || list_has(names, all[i]->description.family) ||
          list_has(names, all[i]->description.name))
        selected[i] = known = true;
    if (known)
      continue;
    if (role)
      *role = '@';
    if (text_begins(text_of(word), text_of(ACTION))) {
      status = refuse_action(word, error);
      break;
    }
    struct bytes words = {0};
    name_families(&words);
    bytes_append_u8(&words, 0);
    status = error_set(error, ERR_BAD_INPUT,
                       "unknown fault '%s'; expected %s, or a single fault (see assay nemesis "
                       "list)",
                       shortened(word, 60), (const char *)words.data);
    bytes_free(&words);
  }
  free(copy);
  *count = 0;
  for (size_t i = 0; status == 0 && i < all_count; i++)
    if (selected[i])
      faults[(*count)++] = all[i];
  return status;
}

int fault_list_check(const char *families, struct error *error) {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  return catalogue_select(families, faults, &count, error);
}

static bool suits_every_cluster(const struct fault *fault) {
  return fault->needs == 0 && !fault_unsuitable(fault, &(struct facts){.nodes = 1, .leaderless = true}, NULL);
}

/* Returns the faults that a cluster must be prepared for. If it supports none of those that a swarm draws,
 * the swarm draws again, so at least one other fault must then be possible. */
static size_t select_for_seed(const char *list, uint64_t seed, const struct fault **faults) {
  size_t count;
  bool has_fallback = false;
  catalogue_select(list, faults, &count, NULL);
  for (size_t i = 0; i < count; i++)
    has_fallback |= suits_every_cluster(faults[i]);
  if (catalogue_is_swarm(list) && has_fallback)
    swarm_draw(seed, faults, &count, &(struct tempo){0});
  return count;
}

size_t fault_list_select(const char *list, uint64_t seed,
                         const struct fault_description *selected[FAULTS_MAX]) {
  const struct fault *faults[FAULTS_MAX];
  const size_t count = select_for_seed(list, seed, faults);
  for (size_t i = 0; i < count; i++)
    selected[i] = &faults[i]->description;
  return count;
}

unsigned fault_list_needs(const char *families, uint64_t seed) {
  const struct fault *faults[FAULTS_MAX];
  const size_t count = select_for_seed(families, seed, faults);
  unsigned needs = 0;
  for (size_t i = 0; i < count; i++)
    needs |= faults[i]->needs;
  return needs;
}
