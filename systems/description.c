/* description.c: parses the file `system` of a folder.
 *
 * The file is written by hand, so the parser accepts a byte order mark, any line endings and blank lines.
 * Errors give the line number and, if possible, a suggestion. */
#include "systems/description.h"

#include <ctype.h>
#include <errno.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEYS_MAX 40
#define ROLE_NAME_MAX 24
#define ROLE_KEYS 6
#define BUILTIN_CLIENTS 64

struct reading {
  const char *path;
  struct flag keys[KEYS_MAX]; /* keys are parsed with the command-line flag code */
  size_t key_count;
  int line[KEYS_MAX]; /* line of each key; 0 if not seen yet */
  char *disk, *questions, *processes, *variables, *tmp, *user, *environment, *needs, *external, *role,
      *client_roles;
  struct system_description *system;
  int role_line[SYSTEM_NODES_MAX]; /* the line of each `role` */
  struct error *error;
};

static void name_keys(struct reading *reading, struct system_description *system) {
  const struct flag keys[] = {
      /* The first ROLE_KEYS keys belong to a role; begin_role() redirects them in this order. */
      {"start", FLAG_STRING, &system->start, NULL, NULL, 0, 0},
      {"bootstrap", FLAG_STRING, &system->bootstrap, NULL, NULL, 0, 0},
      {"join", FLAG_STRING, &system->join, NULL, NULL, 0, 0},
      {"peer", FLAG_STRING, &system->peer, NULL, NULL, 0, 0},
      {"between", FLAG_STRING, &system->between, NULL, NULL, 0, 0},
      {"nodes", FLAG_INT, &system->nodes, NULL, NULL, 1, SYSTEM_NODES_MAX},
      {"client", FLAG_STRING, &system->client, NULL, NULL, 0, 0},
      {"model", FLAG_STRING, &system->model, NULL, NULL, 0, 0},
      {"setup", FLAG_STRING, &system->setup, NULL, NULL, 0, 0},
      {"snapshots", FLAG_STRING, &system->snapshots, NULL, NULL, 0, 0},
      {"clients", FLAG_INT, &system->clients, NULL, NULL, 1, 4096},
      {"stop", FLAG_DURATION, &system->stop_ns, NULL, NULL, 1e6, 600e9},
      {"room", FLAG_SIZE, &system->room, NULL, NULL, 0, 1e12},
      {"setup-time", FLAG_DURATION, &system->setup_ns, NULL, NULL, 1e9, 3600e9},
      {"time-scale", FLAG_DOUBLE, &system->time_scale, NULL, NULL, 0.1, TIME_SCALE_MAX},
      {"faults", FLAG_STRING, &system->faults, NULL, NULL, 0, 0},
      {"corrupt", FLAG_STRING, &system->corrupt, NULL, NULL, 0, 0},
      {"log-errors", FLAG_STRING, &system->log_errors, NULL, NULL, 0, 0},
      {"disk", FLAG_STRING, &reading->disk, NULL, NULL, 0, 0},
      {"processes", FLAG_STRING, &reading->processes, NULL, NULL, 0, 0},
      {"questions", FLAG_STRING, &reading->questions, NULL, NULL, 0, 0},
      {"variables", FLAG_STRING, &reading->variables, NULL, NULL, 0, 0},
      {"tmp", FLAG_STRING, &reading->tmp, NULL, NULL, 0, 0},
      {"user", FLAG_STRING, &reading->user, NULL, NULL, 0, 0},
      {"environment", FLAG_STRING, &reading->environment, NULL, NULL, 0, 0},
      {"needs", FLAG_STRING, &reading->needs, NULL, NULL, 0, 0},
      {"external", FLAG_STRING, &reading->external, NULL, NULL, 0, 0},
      {"role", FLAG_STRING, &reading->role, NULL, NULL, 0, 0},
      {"client-roles", FLAG_STRING, &reading->client_roles, NULL, NULL, 0, 0},
  };
  memcpy(reading->keys, keys, sizeof keys);
  reading->key_count = ARRAY_SIZE(keys);
}

/* Returns the words as "a, b or c". The caller frees the result. */
static char *list_words(const char *const *words, size_t count) {
  struct bytes list = {0};
  for (size_t i = 0; i < count; i++) {
    const char *separator = i + 1 == count ? " or " : ", ";
    bytes_append_format(&list, "%s%s", i == 0 ? "" : separator, words[i]);
  }
  bytes_append_u8(&list, 0);
  return (char *)list.data;
}

/* Returns the line of a key, or 0 if the file does not have it. */
static int line_of(const struct reading *reading, const char *key) {
  for (size_t i = 0; i < reading->key_count; i++)
    if (strcmp(reading->keys[i].name, key) == 0)
      return reading->line[i];
  return 0;
}

#define REFUSE(reading, line, format, ...)                                                                   \
  error_set((reading)->error, ERR_BAD_INPUT, "%s:%d: " format, (reading)->path, line, ##__VA_ARGS__)

/* Splits at blanks; `text` may be NULL. */
static void split_words(const char *text, struct words *words) {
  for (size_t size; text && (size = strcspn(text, " \t")) > 0; text += size + strspn(text + size, " \t"))
    words_add(words, "%.*s", (int)size, text);
}

static void set_default(char **text, const char *fallback) {
  if (!*text && fallback)
    *text = xstrdup(fallback);
}

/* ---- Roles ---- */

static struct system_role *find_role(struct system_description *system, const char *name) {
  for (size_t i = 0; i < system->role_count; i++)
    if (system->roles[i].name && strcmp(system->roles[i].name, name) == 0)
      return &system->roles[i];
  return NULL;
}

/* Handles the line `role NAME`: the role keys that follow belong to that role. */
static int begin_role(struct reading *reading, const char *name, int line) {
  static const char *const not_inherited[] = {"bootstrap", "join", "nodes"};
  struct system_description *system = reading->system;
  if (!islower((unsigned char)name[0]) ||
      name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0' || strlen(name) > ROLE_NAME_MAX)
    return REFUSE(
        reading, line,
        "role takes one name of up to %d lower-case letters, digits and hyphens, such as name-node, "
        "not '%.60s'",
        ROLE_NAME_MAX, name);
  if (find_role(system, name))
    return REFUSE(reading, line, "the role %s is already defined", name);
  if (system->role_count == SYSTEM_NODES_MAX)
    return REFUSE(reading, line, "too many roles: a cluster has at most %d nodes", SYSTEM_NODES_MAX);
  for (size_t i = 0; system->role_count == 0 && i < ARRAY_SIZE(not_inherited); i++)
    if (line_of(reading, not_inherited[i]) != 0)
      return REFUSE(reading, line_of(reading, not_inherited[i]),
                    "%s belongs to a role in a description with roles: move it below a line 'role NAME'",
                    not_inherited[i]);
  reading->role_line[system->role_count] = line;
  struct system_role *role = &system->roles[system->role_count++];
  *role = (struct system_role){.name = xstrdup(name), .nodes = 1};
  void *const targets[ROLE_KEYS] = {&role->start, &role->bootstrap, &role->join,
                                    &role->peer,  &role->between,   &role->nodes};
  for (size_t i = 0; i < ROLE_KEYS; i++) {
    reading->keys[i].target = targets[i];
    reading->line[i] = 0;
  }
  return 0;
}

/* Marks the roles that serve clients and moves them to the front, so that their nodes are n1, n2 and so on.
 */
static int order_roles(const struct reading *reading, struct system_description *system) {
  struct words names = {0};
  int status = 0;
  split_words(reading->client_roles, &names);
  system->roles[0].serves = names.count == 0;
  for (size_t i = 0; i < names.count && status == 0; i++) {
    struct system_role *role = find_role(system, names.items[i]);
    if (role)
      role->serves = true;
    else
      status = REFUSE(reading, line_of(reading, "client-roles"),
                      "client-roles names '%.60s', but there is no line 'role %.60s'", names.items[i],
                      names.items[i]);
  }
  words_free(&names);
  for (size_t i = 0, front = 0; i < system->role_count; i++) {
    const struct system_role role = system->roles[i];
    if (!role.serves)
      continue;
    memmove(&system->roles[front + 1], &system->roles[front], (i - front) * sizeof role);
    system->roles[front++] = role;
  }
  return status;
}

/* Gives each role the keys that it inherits. A description without roles gets one that has no name. */
static int complete_roles(const struct reading *reading, struct system_description *system) {
  if (system->role_count == 0)
    system->roles[system->role_count++].nodes = system->nodes;
  system->nodes = 0;
  for (size_t i = 0; i < system->role_count; i++) {
    struct system_role *role = &system->roles[i];
    set_default(&role->start, system->start);
    set_default(&role->bootstrap, system->bootstrap);
    set_default(&role->join, system->join);
    set_default(&role->peer, system->peer);
    set_default(&role->between, system->between);
    system->nodes += role->nodes;
    if (role->name && !role->start)
      return REFUSE(reading, reading->role_line[i], "the role %s has no start command", role->name);
    if (system->nodes > SYSTEM_NODES_MAX)
      return REFUSE(reading, reading->role_line[i], "the role %s makes %d nodes; a cluster has at most %d",
                    role->name, (int)system->nodes, SYSTEM_NODES_MAX);
  }
  return order_roles(reading, system);
}

/* ---- Lines ---- */

static int refuse_key(const struct reading *reading, const char *name, int line) {
  const char *names[KEYS_MAX];
  struct name_guess guess = {.given = name};
  for (size_t i = 0; i < reading->key_count; i++) {
    names[i] = reading->keys[i].name;
    name_guess_try(&guess, names[i]);
  }
  char *known = list_words(names, reading->key_count);
  if (guess.nearest)
    error_set(reading->error, ERR_BAD_INPUT, "%s:%d: unknown key '%.60s'; did you mean '%s'?", reading->path,
              line, name, guess.nearest);
  else
    error_set(reading->error, ERR_BAD_INPUT, "%s:%d: unknown key '%.60s': a line must begin with %s",
              reading->path, line, name, known);
  free(known);
  return ERR_BAD_INPUT;
}

/* Parses one key and its value. */
static int take(struct reading *reading, char *text, int line) {
  struct error why = {0};
  char *value = text + strcspn(text, " \t");
  if (*value != '\0')
    *value++ = '\0';
  value += strspn(value, " \t");
  size_t i = 0;
  while (i < reading->key_count && strcmp(reading->keys[i].name, text) != 0)
    i++;
  if (i == reading->key_count)
    return refuse_key(reading, text, line);
  if (reading->line[i] != 0)
    return error_set(reading->error, ERR_BAD_INPUT, "%s:%d: duplicate key %s, first given in line %d",
                     reading->path, line, text, reading->line[i]);
  if (*value == '\0')
    return error_set(reading->error, ERR_BAD_INPUT, "%s:%d: %s has no value", reading->path, line, text);
  if (strcmp(text, "role") == 0)
    return begin_role(reading, value, line);
  reading->line[i] = line;
  if (flag_assign(&reading->keys[i], value, &why) != 0)
    return error_set(reading->error, ERR_BAD_INPUT, "%s:%d: %s", reading->path, line,
                     why.message + strlen("--"));
  if (reading->keys[i].kind == FLAG_STRING)
    *(char **)reading->keys[i].target = xstrdup(value);
  return 0;
}

/* Returns the next line in `*line`, without trailing whitespace. Returns false at the end of the text. */
static bool next_line(char **rest, char **line) {
  if (**rest == '\0')
    return false;
  *line = *rest;
  char *end = *rest + strcspn(*rest, "\r\n");
  *rest = end + (end[0] == '\r' && end[1] == '\n') + (*end != '\0');
  *end = '\0';
  while (end > *line && isspace((unsigned char)end[-1]))
    *--end = '\0';
  return true;
}

/* Parses a key and value that were joined from one or more lines. */
static int take_gathered(struct reading *reading, struct bytes *gathered, int line) {
  if (gathered->size == 0)
    return 0;
  bytes_append_u8(gathered, 0);
  const int status = take(reading, (char *)gathered->data, line);
  bytes_clear(gathered);
  return status;
}

static int read_lines(struct reading *reading, char *text) {
  struct bytes gathered = {0};
  char *line;
  int status = 0, number = 0, began = 0;
  while (status == 0 && next_line(&text, &line)) {
    number++;
    const char *content = line + strspn(line, " \t");
    if (*content == '\0' || *content == '#')
      continue;
    if (content == line) {
      status = take_gathered(reading, &gathered, began);
      began = number;
      bytes_append_format(&gathered, "%s", line);
    } else if (gathered.size > 0) {
      bytes_append_format(&gathered, " %s", content);
    } else {
      status = error_set(reading->error, ERR_BAD_INPUT,
                         "%s:%d: an indented line continues the previous line, but there is none",
                         reading->path, number);
    }
  }
  if (status == 0)
    status = take_gathered(reading, &gathered, began);
  bytes_free(&gathered);
  return status;
}

/* ---- One folder ---- */

static int check_word(const struct reading *reading, const char *key, const char *word,
                      const char *const *words, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (strcmp(words[i], word) == 0)
      return 0;
  char *known = list_words(words, count);
  error_set(reading->error, ERR_BAD_INPUT, "%s: %s must be %s, not '%.60s'", reading->path, key, known, word);
  free(known);
  return ERR_BAD_INPUT;
}

/* Turns a client such as "builtin etcd" into an ordinary command. */
static int find_builtin(const struct reading *reading, struct system_description *system) {
  static const char *const clients[] = {"etcd", "zookeeper", "assay"};
  const char *name = system->client + strcspn(system->client, " \t");
  const bool builtin =
      text_equal(text_make(system->client, (size_t)(name - system->client)), text_of("builtin"));
  if (system->clients == 0)
    system->clients = builtin ? BUILTIN_CLIENTS : 1;
  if (!builtin)
    return 0;
  name += strspn(name, " \t");
  const int status = check_word(reading, "a built-in client", name, clients, ARRAY_SIZE(clients));
  /* The reference master needs no client command: Assay's client processes use its protocol directly. */
  system->ours = strcmp(name, "assay") == 0;
  if (system->ours)
    return status;
  struct bytes command = {0};
  bytes_append_format(&command, "exec \"$ASSAY\" system client %s", name);
  bytes_append_u8(&command, 0);
  free(system->client);
  system->client = (char *)command.data;
  return status;
}

/* Parses the blank-separated words of the key `questions`. */
static int check_questions(const struct reading *reading, struct system_description *system) {
  static const char *const questions[] = {"primary", "transfer", "digest"};
  bool *const flags[] = {&system->reports_primary, &system->can_transfer, &system->reports_digest};
  char *words = xstrdup(reading->questions), *state = NULL;
  int status = 0;
  for (const char *word = strtok_r(words, " \t", &state); word && status == 0;
       word = strtok_r(NULL, " \t", &state)) {
    status = check_word(reading, "questions", word, questions, ARRAY_SIZE(questions));
    for (size_t i = 0; i < ARRAY_SIZE(questions); i++)
      *flags[i] = *flags[i] || strcmp(questions[i], word) == 0;
  }
  free(words);
  return status == 0 && system->can_transfer && !system->reports_primary
             ? error_set(reading->error, ERR_BAD_INPUT,
                         "%s: questions has transfer without primary, which is needed to verify "
                         "a transfer",
                         reading->path)
             : status;
}

/* Parses the blank-separated shell variable names of the key `variables`. */
static int check_variables(const struct reading *reading, struct system_description *system) {
  for (const char *name = reading->variables; *name; name += strspn(name, " \t")) {
    const int size = (int)strcspn(name, " \t");
    for (int i = 0; i < size; i++)
      if (!isalpha((unsigned char)name[i]) && name[i] != '_' && (i == 0 || !isdigit((unsigned char)name[i])))
        return error_set(reading->error, ERR_BAD_INPUT,
                         "%s: variables takes only names, such as SYNC, not '%.*s'", reading->path,
                         size > 60 ? 60 : size, name);
    words_add(&system->variables, "%.*s", size, name);
    name += size;
  }
  return 0;
}

static int check_log_errors(const struct reading *reading, const char *pattern) {
  regex_t compiled;
  char cause[200];
  const int code = regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB);
  if (code == 0) {
    regfree(&compiled);
    return 0;
  }
  regerror(code, &compiled, cause, sizeof cause);
  return REFUSE(reading, line_of(reading, "log-errors"),
                "log-errors is not an extended regular expression, as grep -E takes it: %s", cause);
}

static bool is_address(const char *text) {
  const char *colon = strrchr(text, ':');
  char *end = NULL;
  const long port =
      colon && colon > text && isdigit((unsigned char)colon[1]) ? strtol(colon + 1, &end, 10) : 0;
  return port >= 1 && port <= UINT16_MAX && *end == '\0';
}

/* The value of `external` is yes, no, or the address of each node. */
static int check_external(const struct reading *reading, struct system_description *system) {
  const int line = line_of(reading, "external");
  if (strcmp(reading->external, "no") == 0)
    return 0;
  system->external = true;
  if (system->start || system->bootstrap || system->join || system->role_count > 0)
    return REFUSE(reading, line,
                  "Assay does not start an external system: remove start, bootstrap, join and role");
  set_default(&system->faults, "none");
  if (strcmp(reading->external, "yes") == 0) {
    if (line_of(reading, "nodes") == 0)
      system->nodes = 1;
    return 0;
  }
  split_words(reading->external, &system->addresses);
  for (size_t i = 0; i < system->addresses.count; i++)
    if (!is_address(system->addresses.items[i]))
      return REFUSE(reading, line, "external takes yes, or HOST:PORT of each node, not '%.60s'",
                    system->addresses.items[i]);
  if (system->addresses.count > SYSTEM_NODES_MAX)
    return REFUSE(reading, line, "a cluster has at most %d nodes", SYSTEM_NODES_MAX);
  if (line_of(reading, "nodes") != 0 && system->nodes != (int64_t)system->addresses.count)
    return REFUSE(reading, line_of(reading, "nodes"),
                  "nodes differs from the number of addresses in external");
  system->nodes = (int64_t)system->addresses.count;
  return 0;
}

/* Checks that an optional key, if given, has one of the two `choices`. Sets `*second` to whether it has
 * choices[1]. */
static int check_choice(const struct reading *reading, const char *key, const char *value,
                        const char *const choices[2], bool *second) {
  *second = value && strcmp(value, choices[1]) == 0;
  if (!value || *second || strcmp(value, choices[0]) == 0)
    return 0;
  return REFUSE(reading, line_of(reading, key), "%s must be %s or %s, not '%.60s'", key, choices[0],
                choices[1], value);
}

static int check_choices(const struct reading *reading, struct system_description *system) {
  bool shared_tmp;
  const struct {
    const char *key, *value, *choices[2];
    bool *second;
  } keys[] = {{"disk", reading->disk, {"journal", "posix"}, &system->posix_names},
              {"processes", reading->processes, {"tree", "one"}, &system->one_process},
              {"user", reading->user, {"root", "unprivileged"}, &system->unprivileged},
              {"environment", reading->environment, {"all", "prefixed"}, &system->prefixed_only},
              {"tmp", reading->tmp, {"private", "shared"}, &shared_tmp}};
  for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
    if (check_choice(reading, keys[i].key, keys[i].value, keys[i].choices, keys[i].second) != 0)
      return ERR_BAD_INPUT;
  if (reading->tmp)
    system->tmp = shared_tmp ? SYSTEM_TMP_SHARED : SYSTEM_TMP_PRIVATE;
  return 0;
}

static int check(const struct reading *reading, struct system_description *system) {
  static const char *const models[] = {"register",        "cas-register",        "key-value", "set",  "queue",
                                       "unordered-queue", "at-least-once-queue", "stack",     "lock", "fs"};
  if (reading->external && check_external(reading, system) != 0)
    return ERR_BAD_INPUT;
  if (!system->start && !system->external && system->role_count == 0)
    return error_set(reading->error, ERR_BAD_INPUT,
                     "%s: start is missing: the command that runs a node. For a cluster that already runs, "
                     "write 'external yes'",
                     reading->path);
  if (!system->client)
    return error_set(reading->error, ERR_BAD_INPUT,
                     "%s: client is missing: the command that sends operations to a node, one "
                     "line of JSON each",
                     reading->path);
  int status = find_builtin(reading, system);
  if (status == 0)
    status = check_word(reading, "model", system->model, models, ARRAY_SIZE(models));
  if (status == 0)
    status = check_choices(reading, system);
  if (status == 0 && reading->questions)
    status = check_questions(reading, system);
  if (status == 0 && reading->variables)
    status = check_variables(reading, system);
  if (status == 0 && system->log_errors)
    status = check_log_errors(reading, system->log_errors);
  if (status == 0)
    status = complete_roles(reading, system);
  split_words(reading->needs, &system->needs);
  system->file_system = system->ours || strcmp(system->model, "fs") == 0;
  return status;
}

/* Parses a description. Modifies `text`. */
static int read_text(const char *path, char *text, struct system_description *system, struct error *error) {
  struct reading reading = {.path = path, .system = system, .error = error};
  name_keys(&reading, system);
  int status = read_lines(&reading, text + text_mark_size(text_of(text)));
  set_default(&system->model, "register");
  set_default(&system->peer, "$HOST:$PEER_PORT");
  set_default(&system->between, " ");
  if (status == 0)
    status = check(&reading, system);
  char *const texts[] = {reading.disk,     reading.questions,   reading.processes,   reading.variables,
                         reading.tmp,      reading.user,        reading.environment, reading.needs,
                         reading.external, reading.client_roles};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
  return status;
}

static int read_file(const char *path, struct system_description *system, struct error *error) {
  struct bytes content = {0};
  int status = file_read(path, &content, error);
  if (status == 0 && content.size > 0 && memchr(content.data, 0, content.size))
    status = error_set(error, ERR_BAD_INPUT, "%s is not UTF-8 text", path);
  bytes_append_u8(&content, 0);
  if (status == 0)
    status = read_text(path, (char *)content.data, system, error);
  bytes_free(&content);
  return status;
}

void system_free(struct system_description *system) {
  if (!system)
    return;
  char *const texts[] = {system->name,       system->directory, system->start,  system->join,
                         system->peer,       system->between,   system->setup,  system->client,
                         system->model,      system->snapshots, system->faults, system->corrupt,
                         system->log_errors, system->bootstrap};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
  for (struct system_role *role = system->roles; role < system->roles + system->role_count; role++) {
    char *const own[] = {role->name, role->start, role->bootstrap, role->join, role->peer, role->between};
    for (size_t i = 0; i < ARRAY_SIZE(own); i++)
      free(own[i]);
  }
  words_free(&system->variables);
  words_free(&system->needs);
  words_free(&system->addresses);
  free(system);
}

int64_t system_scale_ns(const struct system_description *system, int64_t timeout_ns) {
  return system->time_scale > 1 ? (int64_t)((double)timeout_ns * system->time_scale) : timeout_ns;
}

static struct system_description *begin(void) {
  struct system_description *system = xcalloc(1, sizeof *system);
  *system = (struct system_description){.nodes = 3, .stop_ns = 10 * NS_PER_S, .time_scale = 1};
  return system;
}

static int open_folder(const char *directory, struct system_description **system, struct error *error) {
  struct system_description *found = begin();
  char *path = path_join(directory, "system");
  found->directory = realpath(directory, NULL);
  const char *last = found->directory ? strrchr(found->directory, '/') : NULL;
  int status = last ? read_file(path, found, error)
                    : error_set_errno(error, error_code_of(errno), "cannot open %s", directory);
  if (last && status == 0) {
    found->name = xstrdup(last + 1);
    *system = found;
  } else {
    system_free(found);
  }
  free(path);
  return status;
}

/* -- Finding a system ------------------------------------------------------------------------------------ */

/* The text of systems/assay/system, compiled in so that the program needs no other file. */
extern const unsigned char system_text_of_assay[];

const struct system_description *system_own(void) {
  static struct system_description *own;
  struct error error = {0};
  if (own)
    return own;
  own = begin();
  own->name = xstrdup("assay");
  char *text = xstrdup((const char *)system_text_of_assay);
  if (read_text("systems/assay/system", text, own, &error) != 0)
    log_error("%s", error.message);
  free(text);
  return own;
}

char *system_shipped_directory(void) {
  char *programs = program_directory();
  char *directory = path_join(programs ? programs : ".", "../share/assay/systems");
  free(programs);
  return directory;
}

static bool is_system(const char *directory) {
  char *path = path_join(directory, "system");
  const bool there = file_exists(path);
  free(path);
  return there;
}

int system_find(const char *name, struct system_description **system, struct error *error) {
  char *shipped = system_shipped_directory(), *directory = path_join(shipped, name),
       *share = path_join(shipped, "..");
  char *example = path_join(share, name); /* finds "examples/toy" from any working directory */
  const bool is_path = strchr(name, '/') || name[0] == '.';
  int status;
  if (!is_path && is_system(directory))
    status = open_folder(directory, system, error);
  else if (is_system(name))
    status = open_folder(name, system, error);
  else if (is_path && name[0] != '/' && name[0] != '.' && is_system(example))
    status = open_folder(example, system, error);
  else
    status = error_set(error, ERR_NOT_FOUND,
                       "unknown system '%.200s': name a folder that contains a file 'system' "
                       "(docs/reference/system-description.md), or one of those in %s",
                       name, shipped);
  free(example);
  free(share);
  free(directory);
  free(shipped);
  return status;
}
