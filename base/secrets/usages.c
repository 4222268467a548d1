#include "base/secrets/usages.h"

#include <ctype.h>

#include "base/base.h"
#include "base/secrets/arguments.h"
#include "base/secrets/shape.h"

#define ARGUMENTS_MAX 48

/* What a value needs, besides its place, to count as a password. A random one always counts. */
enum evidence {
  ANY,
  NO_ADDRESS, /* Many programs take a port after -p, and a container may have the name of a client. */
  NO_PROSE,
  QUOTED,
  RANDOM,
};

/* `arguments` has a pattern for each word after the program's name. In a pattern, `|` separates alternatives
 * and `*` stands for any bytes. A lone `*` is a name, `...` is any number of words, and `$` is the end of the
 * command. `V` is the password, and ends its word. */
struct usage {
  const char *programs, *arguments;
  enum evidence evidence;
};

#define REDIS "redis-cli|valkey-cli|keydb-cli|redis-benchmark|valkey-benchmark|memtier-benchmark"
#define MYSQL                                                                                                \
  "mysql|mysqladmin|mysqldump|mysqlpump|mysqlcheck|mysqlimport|mysqlshow|mysqlslap|mysqlbinlog|mysqlsh|"     \
  "mariadb|mariadb-admin|mariadb-dump|mariadb-check|mariadb-backup|mariabackup|xtrabackup|obclient|mycli"
#define MONGO "mongo|mongosh|mongodump|mongorestore|mongoexport|mongoimport|mongostat|mongotop|mongofiles"
#define LDAP "ldapsearch|ldapadd|ldapmodify|ldapdelete|ldapwhoami|ldappasswd|ldapcompare|ldapmodrdn"

static const struct usage usages[] = {
    {REDIS, "... -a V", ANY},
    {REDIS, "... auth V $", NO_PROSE},
    {REDIS, "... auth * V", NO_PROSE},
    {MYSQL "|sshpass|" MONGO, "... -pV", NO_ADDRESS},
    {"mysqladmin|mariadb-admin", "... password V", NO_PROSE},
    {MONGO "|cqlsh|ycqlsh|cypher-shell|sshpass|beeline|rabbitmqadmin|couchbase-cli|influx", "... -p V",
     NO_ADDRESS},
    {"docker|podman|nerdctl|buildah|skopeo|helm|oras|oc|az", "... login ... -p V", ANY},
    {"sqlcmd|bcp|mosquitto-pub|mosquitto-sub|ipmitool|asadm|aql|zip|unzip", "... -P V", ANY},
    {LDAP, "... -w V", ANY},
    {LDAP, "... -wV", ANY},
    {"ldappasswd|slappasswd", "... -s V", ANY},
    {"nodetool|plink", "... -pw V", ANY},
    {"curl|etcdctl", "... -*u|-U|--user|--proxy-user *:V", ANY},
    {"curl", "... -u*:V", ANY},
    {"etcdctl", "... user add *:V", ANY},
    {"http|https|xh", "... -a|--auth *:V", NO_ADDRESS},
    {"smbclient|rpcclient", "... -U|--user *%V", ANY},
    {"rabbitmqctl", "... add_user|change_password|authenticate_user * V", ANY},
    {"mc|mcli", "... alias set * * * V", ANY},
    {"mc|mcli", "... host add * * * V", ANY},
    {"mc|mcli", "... user add * * V", ANY},
    {"htpasswd|mosquitto-passwd", "... -*b* ... * V $", ANY},
    {"openssl", "... pass:V", ANY},
    {"openssl", "... -k V", ANY},
    {"addauth", "digest *:V", ANY},
    {"setuser", "... >V", NO_PROSE},
    {"on", ">V", RANDOM}, /* The same rule after `user NAME`, in Redis's configuration */
    {"AUTH", "V", NO_PROSE},
    {"AUTH|AUTH2", "* V", NO_PROSE},
    {"auth", "V", RANDOM},
    {"auth|auth2", "* V", RANDOM},
    {"identified", "by V", QUOTED},
    {"identified", "with|via * by|as|using V", QUOTED},
    {"SET", "password for ... V $", QUOTED},
};

/* These apply to any program, and begin at the option. */
static const struct usage options[] = {
    {NULL, "-a|-p|-P|-w|--auth V", RANDOM},
    {NULL, "-aV", RANDOM},
    {NULL, "-pV", RANDOM},
    {NULL, "-a|-u|-U|--auth|--user|--creds *:V", RANDOM},
};

/* The options after these are not a client's, as in `sshpass -e ssh n1 mkdir -p logs`. */
static const char other_programs[] =
    "mkdir|mktemp|cp|mv|rm|ls|ln|install|rsync|tar|ps|grep|tee|ssh|scp|git|find";
/* find /var/lib/mysql -print */
static const char options_of_find[] = "-print*|-prune|-path|-perm";

/* AUTH SCRAM-SHA-256 */
static const char mechanisms[] =
    "scram-*|cram-*|digest-*|gssapi|external|anonymous|*oauth*|sasl|ldap|kerberos";

/* ---- Patterns ---- */

/* Removes the first part from `list`, and returns it. */
static struct text take_part(struct text *list, char separator) {
  struct text part = text_make(list->data, 0);
  while (part.size < list->size && part.data[part.size] != separator)
    part.size++;
  const size_t taken = part.size + (part.size < list->size);
  *list = text_make(list->data + taken, list->size - taken);
  return part;
}

/* A small letter of a pattern also matches a capital, for SQL and for $REDIS_CLI. */
static bool is_same_in_name(char wanted, char byte) {
  return byte == wanted || (byte >= 'A' && byte <= 'Z' && byte - 'A' + 'a' == wanted) ||
         (wanted == '-' && byte == '_');
}

/* Returns the size of the shortest beginning of the word that matches, or -1. */
static int match_bytes(struct text pattern, struct text word, bool must_be_whole) {
  const bool is_option = text_begins(pattern, text_of("-"));
  size_t wanted = 0, at = 0, after_star = 0, star_end = 0;
  while (wanted < pattern.size || (must_be_whole && at < word.size)) {
    const char next = (char)(wanted < pattern.size ? pattern.data[wanted] : '\0');
    if (next == '*') {
      after_star = ++wanted;
      star_end = at;
    } else if (at < word.size && (is_option ? next == word.data[at] : is_same_in_name(next, word.data[at]))) {
      wanted++;
      at++;
    } else if (after_star > 0 && star_end < word.size && word.data[star_end] != '"') {
      wanted = after_star;
      at = ++star_end;
    } else {
      return -1;
    }
  }
  return (int)at;
}

static bool matches_any(struct text alternatives, struct text word) {
  while (alternatives.size > 0)
    if (match_bytes(take_part(&alternatives, '|'), word, true) >= 0)
      return true;
  return false;
}

/* ---- The names of programs ---- */

#define OTHER_PROGRAM (UINT64_C(1) << 63)
static_assert(ARRAY_SIZE(usages) <= 63, "each usage has a bit");

/* Every word of a log is looked up, so the names are in a sparse hash table. Program 0 marks a free slot. */
static struct program {
  struct text name;
  uint64_t usages; /* A bit for each, or OTHER_PROGRAM */
} programs[UINT8_MAX];
static size_t program_count = 1;
static uint8_t slots[1 << 12];

/* Ignores case, and the difference between a dash and an underscore. */
static size_t first_slot(struct text name) {
  assert(name.size >= 2);
  const uint32_t ends = ((uint8_t)name.data[0] & 31U) << 10 | ((uint8_t)name.data[name.size - 2] & 31U) << 5 |
                        ((uint8_t)name.data[name.size - 1] & 31U);
  return (name.size << 15 | ends) * UINT32_C(2654435761) >> 20;
}

static size_t next_slot(size_t slot) {
  return (slot + 1) % ARRAY_SIZE(slots);
}

static void index_names(struct text names, uint64_t bit) {
  while (names.size > 0) {
    const struct text name = take_part(&names, '|');
    size_t slot = first_slot(name);
    while (slots[slot] != 0 && !text_equal(programs[slots[slot]].name, name))
      slot = next_slot(slot);
    if (slots[slot] == 0) {
      assert(program_count < ARRAY_SIZE(programs));
      programs[program_count].name = name;
      slots[slot] = (uint8_t)program_count++;
    }
    programs[slots[slot]].usages |= bit;
  }
}

__attribute__((constructor)) static void index_programs(void) {
  for (size_t i = 0; i < ARRAY_SIZE(usages); i++)
    index_names(text_of(usages[i].programs), UINT64_C(1) << i);
  index_names(text_of(other_programs), OTHER_PROGRAM);
}

static uint64_t usages_of(struct text word) {
  if (word.size < 2)
    return 0;
  uint64_t found = 0;
  for (size_t slot = first_slot(word); slots[slot] != 0; slot = next_slot(slot))
    if (match_bytes(programs[slots[slot]].name, word, true) >= 0)
      found |= programs[slots[slot]].usages;
  return found;
}

static bool is_other_program(struct text word) {
  return (usages_of(word) & OTHER_PROGRAM) != 0;
}

/* ---- Values ---- */

static bool follows_other_program(const struct scan *scan, const char *option) {
  struct text line = scan_line_before(scan, option);
  bool follows = false;
  while (line.size > 0) {
    struct text word = take_part(&line, ' ');
    while (word.size > 0 && is_one_of(word.data[0], "[(\"'"))
      word = text_make(word.data + 1, word.size - 1);
    while (word.size > 0 && is_one_of(word.data[word.size - 1], ",\"'"))
      word.size--;
    if (matches_any(text_of("&&|*;"), word) || text_begins(word, text_of("|")))
      follows = false;
    /* What follows ssh is a command of its own. */
    else if (!text_equal(word, text_of("ssh")))
      follows |= is_other_program(word);
  }
  return follows;
}

static bool has_evidence(const struct scan *scan, enum evidence evidence, struct argument argument,
                         struct text value) {
  switch (evidence) {
  case ANY:
    return true;
  case NO_ADDRESS:
    return !shape_is_address(value) && !matches_any(text_of(options_of_find), argument.text);
  case NO_PROSE:
    if (shape_is_address(value) || matches_any(text_of(mechanisms), value))
      return false;
    return shape_is_random(value) || !shape_is_prose(scan, value);
  case QUOTED:
    return shape_is_random(value) || argument.is_quoted;
  case RANDOM:
    return shape_is_random(value) && !follows_other_program(scan, value.data);
  }
  return false;
}

static bool is_redirection(struct argument argument) {
  return !argument.is_quoted && is_one_of(argument.text.data[0], "<>");
}

static bool is_word_of_comment(const struct scan *scan, struct text value) {
  if (scan->source == IN_LOG || !secret_is_ordinary(value))
    return false;
  const struct text before = scan_line_before(scan, value.data);
  return memchr(before.data, '#', before.size) != NULL;
}

/* `before` is the pattern of the bytes that precede the value. */
static void offer_value(const struct scan *scan, struct text before, enum evidence evidence,
                        struct argument argument) {
  const int offset = match_bytes(before, argument.text, false);
  if (offset < 0 || !argument.is_literal)
    return;
  if (offset == 0 && is_redirection(argument))
    return;
  const struct text value = argument_value(argument, (size_t)offset);
  if (value.size < SECRET_SIZE_MIN || !has_evidence(scan, evidence, argument, value))
    return;
  if (!is_word_of_comment(scan, value))
    scan_offer(scan, value, SECRET_PASSWORD);
}

/* ---- Commands ---- */

/* Several usages examine the same words, and most only the first. So each is read once, when it is needed. */
struct command {
  struct arguments reader;
  struct argument words[ARGUMENTS_MAX];
  size_t count;
  bool has_ended;
};

static void command_begin(struct command *command, const struct scan *scan, const char *at) {
  command->reader = (struct arguments){scan, at, at};
  command->count = 0;
  command->has_ended = false;
}

/* Returns NULL after the last word. */
static const struct argument *word_at(struct command *command, size_t index) {
  while (index >= command->count) {
    if (command->has_ended || command->count == ARGUMENTS_MAX)
      return NULL;
    command->has_ended = !arguments_next(&command->reader, &command->words[command->count]);
    command->count += !command->has_ended;
  }
  return &command->words[index];
}

static bool is_last(struct command *command, size_t index) {
  const struct argument *next = word_at(command, index + 1);
  return !next || is_redirection(*next) || matches_any(text_of("1|2"), next->text); /* 2>&1 */
}

static bool is_name(struct argument argument, enum evidence evidence) {
  if (text_begins(argument.text, text_of("-")) || is_redirection(argument))
    return false;
  if (evidence != NO_PROSE && evidence != RANDOM)
    return true;
  /* "AUTH failed twice" names no user, but "AUTH default V" does. */
  if (matches_any(text_of("default|user|username|client|plain"), argument.text))
    return argument.is_literal;
  return argument.is_literal && !shape_is_message_word(argument.text);
}

/* Offers the value of each way in which the words from `index` on match the patterns. */
static void match(struct text patterns, enum evidence evidence, struct command *command, size_t index) {
  const struct text pattern = take_part(&patterns, ' ');
  assert(pattern.size > 0);
  const struct argument *word = word_at(command, index);
  if (!word)
    return;
  if (text_equal(pattern, text_of("..."))) {
    for (; word; word = word_at(command, ++index)) {
      match(patterns, evidence, command, index);
      if (is_other_program(word->text))
        break;
    }
    return;
  }
  if (pattern.data[pattern.size - 1] == 'V') {
    assert(patterns.size == 0 || text_equal(patterns, text_of("$")));
    if (patterns.size == 0 || is_last(command, index))
      offer_value(command->reader.scan, text_make(pattern.data, pattern.size - 1), evidence, *word);
    return;
  }
  const bool is_any_name = text_equal(pattern, text_of("*"));
  if (is_any_name ? is_name(*word, evidence) : matches_any(pattern, word->text))
    match(patterns, evidence, command, index + 1);
}

static void find_after_option(const struct scan *scan, struct text option) {
  struct command command;
  command_begin(&command, scan, option.data);
  for (size_t i = 0; i < ARRAY_SIZE(options); i++)
    match(text_of(options[i].arguments), options[i].evidence, &command, 0);
}

static void find_after_program(const struct scan *scan, struct text name, uint64_t candidates) {
  const char *end = name.data + name.size;
  /* Neither mysql://host nor mysql/data names a program. */
  if (scan_byte(scan, end) == '/' || text_begins(text_make(end, (size_t)(scan->end - end)), text_of("://")))
    return;
  struct command command;
  command_begin(&command, scan, end);
  for (; candidates != 0; candidates &= candidates - 1) {
    const struct usage *usage = &usages[__builtin_ctzll(candidates)];
    match(text_of(usage->arguments), usage->evidence, &command, 0);
  }
}

void usages_find(const struct scan *scan, struct text word) {
  /* A negative number has no letter after its dash. */
  if (word.size >= 2 && word.data[0] == '-' && !isdigit((unsigned char)word.data[1]))
    find_after_option(scan, word);
  const uint64_t candidates = usages_of(word) & ~OTHER_PROGRAM;
  if (candidates != 0)
    find_after_program(scan, word, candidates);
}
