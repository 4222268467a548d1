#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "systems/description.h"

static char *folder;

static void make_folder(void) {
  folder = scratch_directory_make();
}

static void remove_folder(void) {
  scratch_directory_remove(folder);
}

TestSuite(description, .init = make_folder, .fini = remove_folder);

static int read_text(const char *text, struct system_description **system, struct error *error) {
  char *path = path_join(folder, "system");
  cr_assert_eq(file_replace(path, text, strlen(text), NULL), 0);
  free(path);
  *system = NULL;
  return system_find(folder, system, error);
}

Test(description, two_lines_are_enough) {
  struct system_description *system;
  struct error error = {0};
  cr_assert_eq(read_text("start ./server\nclient python3 client.py\n", &system, &error), 0, "%s",
               error.message);
  cr_assert_str_eq(system->start, "./server");
  cr_assert_str_eq(system->client, "python3 client.py");
  cr_assert_str_eq(system->model, "register");
  cr_assert_str_eq(system->peer, "$HOST:$PEER_PORT");
  cr_assert_str_eq(system->between, " ");
  cr_assert_str_eq(system->directory, folder);
  cr_assert_str_eq(system->name, strrchr(folder, '/') + 1);
  cr_assert_null(system->setup);
  cr_assert_eq(system->nodes, 3);
  cr_assert_eq(system->clients, 1);
  cr_assert_eq(system->stop_ns, 10 * NS_PER_S);
  cr_assert(!system->posix_names);
  system_free(system);
}

Test(description, lists_several_models) {
  static const char *const lists[] = {"key-value counter", "key-value,counter",
                                      "\"key-value, counter\" # both", "key-value\n  counter key-value"};
  for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
    struct system_description *system;
    struct error error = {0};
    char text[100];
    snprintf(text, sizeof text, "start a\nclient b\nmodel %s\n", lists[i]);
    cr_assert_eq(read_text(text, &system, &error), 0, "%s: %s", lists[i], error.message);
    cr_expect_eq(system->models.count, 2);
    system_use_workload(system, "queue");
    cr_expect_str_eq(system->model, "key-value");
    system_use_workload(system, "counter");
    cr_expect_str_eq(system->model, "counter");
    system_free(system);
  }
}

Test(description, whitespace_and_line_endings_do_not_matter) {
  static const char *const texts[] = {
      "start  a --b \"c d\" # e\nclient  f\nnodes 5\nstop 1m\nclients 8\nmodel queue\ndisk posix\nbetween ,\n",
      "\xef\xbb\xbf# first\r\n\r\nclient\tf\r\nstart a\r\n   # a comment\r\n\t--b\r\n\r\n  \"c d\" # e   \r\nnodes 5\r\n"
      "stop 60s\r\nclients 8\r\nmodel queue\r\ndisk posix\r\nbetween ,",
  };
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
    struct system_description *system;
    struct error error = {0};
    cr_assert_eq(read_text(texts[i], &system, &error), 0, "%zu: %s", i, error.message);
    cr_assert_str_eq(system->start, "a --b \"c d\"", "%zu: %s", i, system->start);
    cr_assert_str_eq(system->client, "f");
    cr_assert_str_eq(system->model, "queue");
    cr_assert_str_eq(system->between, ",");
    cr_assert_eq(system->nodes, 5);
    cr_assert_eq(system->stop_ns, 60 * NS_PER_S);
    cr_assert_eq(system->clients, 8);
    cr_assert(system->posix_names);
    system_free(system);
  }
}

Test(description, a_builtin_client_serves_many_logical_clients) {
  static const struct {
    const char *text;
    int64_t clients;
  } cases[] = {{"start a\nclient builtin  etcd\n", 64}, {"start a\nclient builtin etcd\nclients 8\n", 8}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct system_description *system;
    struct error error = {0};
    cr_assert_eq(read_text(cases[i].text, &system, &error), 0, "%s", error.message);
    cr_assert_str_eq(system->client, "exec \"$ASSAY\" system client etcd");
    cr_assert_eq(system->clients, cases[i].clients);
    system_free(system);
  }
}

Test(description, questions_are_words_in_any_order) {
  static const struct {
    const char *words;
    bool primary, transfer, digest;
  } cases[] = {{"primary", true, false, false},
               {"digest", false, false, true},
               {"transfer \t primary", true, true, false},
               {"digest primary\n  transfer", true, true, true}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct system_description *system;
    struct error error = {0};
    char text[100];
    snprintf(text, sizeof text, "start a\nclient b\nquestions %s\n", cases[i].words);
    cr_assert_eq(read_text(text, &system, &error), 0, "%s: %s", cases[i].words, error.message);
    cr_assert_eq(system->reports_primary, cases[i].primary, "%s", cases[i].words);
    cr_assert_eq(system->can_transfer, cases[i].transfer, "%s", cases[i].words);
    cr_assert_eq(system->reports_digest, cases[i].digest, "%s", cases[i].words);
    system_free(system);
  }
}

Test(description, errors_give_the_line_number) {
  static const struct {
    const char *text, *message;
  } cases[] = {
      {"", ":1: start is missing"},
      {"start a\n", ":1: client is missing"},
      {"start a\nclient b\nmodle queue\n", ":3: unknown key 'modle'; did you mean 'model'?"},
      {"start a\nclient b\nbananas 3\n", ":3: unknown key 'bananas': a line must begin with start"},
      {"start a\n\nclient b\nstart c\n", ":4: duplicate key start, first given in line 1"},
      {"start\nclient b\n", ":1: start has no value"},
      {" --flag\n", ":1: unknown key"},
      {"start a\nclient b\nnodes many\n", ":3: nodes takes a whole number, not 'many'"},
      {"start a\nclient b\nnodes 99\n", ":3: nodes 99 is out of range"},
      {"start a\nclient b\nstop soon\n", ":3: stop takes a duration"},
      {"start a\nclient b\nmodel banks\n", ":3: model must be register, cas-register"},
      {"start a\nclient b\nmodel bank\n", ":3: the model bank needs the key bank-total"},
      {"start a\nclient builtin etcd\nmodel-command c\n",
       ":2: the built-in client etcd does not support the model custom"},
      {"start a\nclient b\nmodel-command c\nrefusals busy\n", ":4: the model custom has its own errors"},
      {"start a\nclient b\nmodel counter banks\n", ":3: model must be register, cas-register"},
      {"start a\nclient b\nmodel ,\n", ":3: model must be register, cas-register"},
      {"start a\nclient b\nmodel counter fs\n", ":3: the models fs and posix do not go with others"},
      {"start a\nclient builtin etcd\nmodel register counter\n",
       ":2: the built-in client etcd does not support the model counter"},
      {"start a\nclient builtin oracle\n",
       ":2: a built-in client must be etcd, zookeeper, s3, posix or assay, not 'oracle'"},
      {"start a\nclient builtin s3\nmodel set\n", ":2: the built-in client s3 supports the models s3, "},
      {"start a\nclient builtin etcd\nmodel s3\n",
       ":2: the built-in client etcd does not support the model s3"},
      {"start a\nclient builtin\n",
       ":2: a built-in client must be etcd, zookeeper, s3, posix or assay, not ''"},
      {"start a\nclient b\nvariables A SYNC=no\n",
       ":3: variables takes only names, such as SYNC, not 'SYNC=no'"},
      {"start a\nclient b\ndisk ssd\n", ":3: disk must be journal or posix, not 'ssd'"},
      {"start a\nclient b\nquestions primary leader\n",
       ":3: questions must be primary, transfer, digest or dump, not 'leader'"},
      {"start a\nclient b\nquestions transfer digest\n", ":3: questions has transfer without primary"},
      {"start a\nclient b\nprocesses two\n", ":3: processes must be tree or one, not 'two'"},
      {"start a\nclient b\nuser me\n", ":3: user must be root or unprivileged, not 'me'"},
      {"start a\nlog-errors panic(\nclient b\n", ":2: log-errors is not an extended regular expression"},
      {"start a\nclient b\nexternal yes\n", ":3: Assay does not start an external system"},
      {"client b\nexternal db:1 db\n", ":2: external takes yes, or HOST:PORT of each node, not 'db'"},
      {"client b\nexternal db:1\nnodes 2\n", ":3: nodes differs"},
      {"client b\nrole a\nstart c\nrole d\n", ":4: the role d has no start command"},
      {"client b\nstart c\nrole a\nrole a\n", ":4: the role a is already defined"},
      {"client b\nstart c\nrole a 3\n", ":3: role takes one name"},
      {"client b\nstart c\nnodes 3\nrole a\n", ":3: nodes belongs to a role"},
      {"client b\nrole a\nstart c\nstart d\n", ":4: duplicate key start, first given in line 3"},
      {"client b\nstart c\nrole a\nnodes 9\nrole d\nnodes 9\n", ":5: the role d makes 18 nodes"},
      {"client b\nstart c\nclient-roles x\nrole a\n", ":3: client-roles names 'x'"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct system_description *system;
    struct error error = {0};
    cr_assert_eq(read_text(cases[i].text, &system, &error), ERR_BAD_INPUT, "%s", cases[i].text);
    cr_assert(strstr(error.message, cases[i].message), "%s: %s", cases[i].text, error.message);
    cr_assert_null(system);
  }
}

/* Returns what the command of a node prints, in a cluster of `count` nodes; valid until the next call. */
static const char *output_of(const struct system_description *system, size_t count, size_t self,
                             bool first_start) {
  static const char *const names[] = {"n1", "n2", "n3", "n4", "n5", "n6"};
  static char output[512];
  struct system_node nodes[ARRAY_SIZE(names)];
  for (size_t i = 0; i < count; i++)
    nodes[i] = (struct system_node){names[i], names[i], (int)i + 1, 1, 2, 3, names[i]};
  struct words command = system_node_command(&(struct system_start){.system = system,
                                                                    .nodes = nodes,
                                                                    .initial_members = count,
                                                                    .self = self,
                                                                    .first_start = first_start,
                                                                    .run = "7"});
  int ends[2], wait_status;
  cr_assert_eq(pipe(ends), 0);
  const pid_t pid = fork();
  if (pid == 0) {
    dup2(ends[1], STDOUT_FILENO);
    execv(command.items[0], command.items);
    _exit(127);
  }
  close(ends[1]);
  cr_assert(waitpid(pid, &wait_status, 0) == pid && wait_status == 0);
  memset(output, 0, sizeof output);
  cr_assert_gt(read(ends[0], output, sizeof output - 1), 0);
  close(ends[0]);
  output[strcspn(output, "\n")] = '\0';
  words_free(&command);
  return output;
}

Test(description, bootstrap_is_the_first_start_of_the_first_node) {
  struct system_description *system;
  struct error error = {0};
  cr_assert_eq(
      read_text("bootstrap echo new $PEERS\nstart echo old $ASSAY_OTHERS\npeer $HOST/$DATA\nclient b\n",
                &system, &error),
      0, "%s", error.message);
  cr_assert_str_eq(output_of(system, 2, 0, true), "new n1/n1 n2/n2");
  cr_assert_str_eq(output_of(system, 2, 0, false), "old n2/n2");
  cr_assert_str_eq(output_of(system, 2, 1, true), "old n1/n1");
  system_free(system);
}

Test(description, roles_have_their_own_nodes_commands_and_peers) {
  struct system_description *system;
  struct error error = {0};
  cr_assert_eq(
      read_text("start echo $ROLE $ROLE_ID $PEERS / $PEERS_LOCK_SERVICE / $NODES_MASTER\npeer $NAME\n"
                "role lock-service\nnodes 2\npeer $ROLE_ID=$HOST\nbetween ,\nbootstrap echo format\n"
                "role master\nnodes 2\n"
                "role worker\nstart echo work $OTHERS\n"
                "client b\nclient-roles master\n",
                &system, &error),
      0, "%s", error.message);
  cr_assert_eq(system->nodes, 5);
  cr_assert_eq(system_min_nodes(system), 4);
  cr_assert_eq(system_serving_nodes(system, 5), 2);
  cr_assert_str_eq(output_of(system, 5, 1, true), "master 2 n1 n2 / 1=n3,2=n4 / n1:1 n2:1");
  cr_assert_str_eq(output_of(system, 5, 2, true), "format");
  cr_assert_str_eq(output_of(system, 5, 3, true), "lock-service 2 1=n3,2=n4 / 1=n3,2=n4 / n1:1 n2:1");
  cr_assert_str_eq(output_of(system, 5, 4, true), "work");
  /* A different cluster size changes only the first role. */
  cr_assert_eq(system_serving_nodes(system, 6), 3);
  cr_assert_str_eq(output_of(system, 6, 2, true), "master 3 n1 n2 n3 / 1=n4,2=n5 / n1:1 n2:1 n3:1");
  system_free(system);
}

Test(description, the_reference_master_has_a_description) {
  const struct system_description *own = system_own();
  struct error error = {0};
  cr_assert_str_eq(own->name, "assay");
  cr_assert_str_eq(own->model, "fs");
  cr_assert(own->ours && own->one_process && own->posix_names && own->reports_primary);
  cr_assert(own->join && strstr(own->join, "--join $SELF"));
  cr_assert_eq(own->room, 34 << 20);
  cr_assert_null(own->directory);
  struct system_description *found;
  cr_assert_eq(system_find("assay", &found, &error), 0, "%s", error.message);
  cr_assert_str_eq(found->start, own->start);
  system_free(found);
}

Test(description, a_folder_without_a_description_is_not_found) {
  struct system_description *system;
  struct error error = {0};
  cr_assert_eq(system_find(folder, &system, &error), ERR_NOT_FOUND);
  cr_assert(strstr(error.message, "contains a file 'system'"), "%s", error.message);
  cr_assert_eq(system_find("no-such-system", &system, &error), ERR_NOT_FOUND);
}

Test(description, a_name_means_the_shipped_system_and_a_path_means_a_folder) {
  static const char text[] = "start mine\nclient b\n";
  const struct {
    const char *name;
    bool folder_wins;
  } cases[] = {{"minio", false}, {"etcd", false}, {"./kafka", true}, {"ratis/", true}, {"unshipped", true}};
  cr_assert_eq(chdir(folder), 0);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct system_description *system;
    char *path = path_join(cases[i].name, "system");
    cr_assert_eq(directory_make(cases[i].name, NULL), 0);
    cr_assert_not(system_hides_folder(cases[i].name));
    cr_assert_eq(file_replace(path, text, strlen(text), NULL), 0);
    cr_assert_eq(system_hides_folder(cases[i].name), !cases[i].folder_wins);
    cr_assert_eq(system_find(cases[i].name, &system, NULL), 0);
    cr_assert_eq(strcmp(system->start, "mine") == 0, cases[i].folder_wins, "%s", cases[i].name);
    system_free(system);
    free(path);
  }
}

Test(description, an_operators_commands_are_checked) {
  static const char *const refused[][2] = {
      {"action Compact x", ":3: action takes a name"},
      {"action compact", ":3: action takes a name"},
      {"undo compact x", ":3: there is no action 'compact'"},
      {"action a x\naction a y", ":4: duplicate action a"},
      {"action a x\nundo a y\nundo a z", ":5: duplicate undo a"},
      {"action a x\n  undo a y", ":4: "},
      {"action a x\nundo a y\naction b x\n  undo b y", ":6: this indented line may be the key undo"},
      {"join j\nadd-member x", ":4: add-member and remove-member belong together"},
      {"join j\nremove-member x", ":4: add-member and remove-member belong together"},
      {"add-member x\nremove-member y", ":3: add-member needs join"}};
  struct system_description *system;
  struct error error = {0};
  char text[200];
  for (size_t i = 0; i < ARRAY_SIZE(refused); i++) {
    snprintf(text, sizeof text, "start a\nclient b\n%s\n", refused[i][0]);
    cr_expect_eq(read_text(text, &system, &error), ERR_BAD_INPUT, "%s", refused[i][0]);
    cr_expect(strstr(error.message, refused[i][1]), "%s: %s", refused[i][0], error.message);
  }
  cr_assert_eq(
      read_text(
          "start a \\\n  action b\nclient c\ntime-scale 2\naction one = x\n  --y\naction two z\nundo one u\n",
          &system, &error),
      0, "%s", error.message);
  cr_expect_str_eq(system->start, "a action b");
  cr_assert_eq(system->action_count, 2);
  cr_expect_str_eq(system->actions[0].command, "x --y");
  cr_expect_str_eq(system->actions[0].undo, "u");
  cr_expect_null(system->actions[1].undo);
  cr_expect_eq(system->action_ns, 40 * NS_PER_S);
  system_free(system);
}
