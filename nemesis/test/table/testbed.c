/* The test cluster on which each fault is verified. */
#include "nemesis/test/table/testbed.h"

#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

#include "nemesis/test/inside.h"
#include "nemesis/test/probe.h"
#include "nemesis/test/table/masters.h"

#define ANSWER_WITHIN_MS 10000
#define HEARD_WITHIN_MS 5000
#define HEALED_WITHIN_MS 60000

/* -- Events from the nemesis ----------------------------------------------------------------------------- */

static void note_problem(struct testbed *testbed, const char *what, const json_t *event) {
  char *text = json_dumps(event, JSON_COMPACT);
  snprintf(testbed->problem, sizeof testbed->problem, "%s: %s", what, text);
  free(text);
}

static void keep(json_t **kept, json_t *event) {
  json_decref(*kept);
  *kept = json_incref(event);
}

static void on_fault(struct testbed *testbed, json_t *event, const char *phase) {
  if (strcmp(phase, "installed") == 0)
    keep(&testbed->installed, event);
  else if (strcmp(phase, "healed") == 0)
    keep(&testbed->healed, event);
  else if (strcmp(phase, "stuck") == 0)
    note_problem(testbed, "a heal is stuck", event);
  else if (strcmp(phase, "act") == 0)
    testbed->acts++;
  if (strcmp(phase, "act") == 0 && json_object_get(event, "reason"))
    note_problem(testbed, "an action has failed", event);
}

static void on_event(void *context, const char *text) {
  struct testbed *testbed = context;
  json_t *event = json_loads(text, 0, NULL);
  CHECK(event, "%s", text);
  const char *kind = json_string_value(json_object_get(event, "event"));
  const char *state = json_string_value(json_object_get(event, "state"));
  if (strcmp(kind, "fault") == 0)
    on_fault(testbed, event, json_string_value(json_object_get(event, "phase")));
  else if (strcmp(kind, "node") != 0 && strcmp(kind, "places") != 0)
    note_problem(testbed, "the nemesis has failed", event);
  else if (state && strcmp(state, "died") == 0)
    note_problem(testbed, "a node died", event);
  json_decref(event);
  uv_stop(&testbed->loop); /* Wake up a caller that may be waiting for this event. */
}

/* -- Setup and teardown ---------------------------------------------------------------------------------- */

static void on_deadline(uv_timer_t *timer) {
  (void)timer; /* The timer only wakes the loop. */
}

static void set_deadline(struct testbed *testbed, int64_t at_ns) {
  const int64_t left_ns = at_ns - time_monotonic_ns();
  uv_update_time(&testbed->loop);
  uv_timer_start(&testbed->deadline, on_deadline, left_ns > 0 ? (uint64_t)(left_ns / NS_PER_MS) + 1 : 0, 0);
}

/* Runs the loop once. Returns false if `give_up_ns` has passed. */
static bool wait_until(struct testbed *testbed, int64_t give_up_ns) {
  if (time_monotonic_ns() >= give_up_ns)
    return false;
  set_deadline(testbed, give_up_ns);
  uv_run(&testbed->loop, UV_RUN_ONCE);
  uv_timer_stop(&testbed->deadline);
  return true;
}

static void note_answer(struct testbed *testbed, size_t node) {
  char reply[TESTBED_REPLY_SIZE];
  testbed_must_ask(testbed, node, reply, "who");
  nemesis_note_node(testbed->nemesis, node,
                    &(struct node_facts){.known = true, .primary = node == TESTBED_PRIMARY, .term = 1});
}

static void start_nodes(struct testbed *testbed) {
  struct error error = {0};
  for (size_t i = 0; i < TESTBED_NODES; i++)
    CHECK(cluster_start(testbed->cluster, i, &error) == 0, "%s", error.message);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    note_answer(testbed, i);
    testbed->pids[i] = cluster_node_pid(testbed->cluster, i);
  }
}

static void host_of(const struct testbed *testbed, size_t node, char *host, size_t size) {
  const char *address = cluster_client_address(testbed->cluster, node);
  snprintf(host, size, "%.*s", (int)strcspn(address, ":"), address);
}

bool testbed_reaches_sidecar(struct testbed *testbed, size_t node, size_t other) {
  char host[ADDRESS_SIZE], reply[TESTBED_REPLY_SIZE];
  host_of(testbed, other, host, sizeof host);
  testbed_must_ask(testbed, node, reply, "reach %s %d", host, TESTBED_SIDECAR_PORT);
  return strcmp(reply, "yes") == 0;
}

static void start_sidecars(struct testbed *testbed, const char *directory) {
  char *program = test_program("assay-echo-node");
  struct error error = {0};
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    char host[ADDRESS_SIZE], address[ADDRESS_SIZE + 8], name[32];
    host_of(testbed, i, host, sizeof host);
    snprintf(address, sizeof address, "%s:%d", host, TESTBED_SIDECAR_PORT);
    snprintf(name, sizeof name, "sidecar-%zu", i + 1);
    char *own = path_join(directory, name), *argv[] = {program, "--greet", address, NULL};
    CHECK(directory_make(own, &error) == 0, "%s", error.message);
    CHECK(cluster_add_sidecar(testbed->cluster, i, TESTBED_SIDECAR_PORT, argv, own, &error) == 0, "%s",
          error.message);
    free(own);
  }
  CHECK(cluster_start_sidecars(testbed->cluster, &error) == 0, "%s", error.message);
  free(program);
}

static void share_store(struct testbed *testbed, const char *directory) {
  char *store = path_join(directory, "store"), *seen;
  struct error error = {0};
  CHECK(cluster_share(testbed->cluster, store, &seen, &error) == 0, "%s", error.message);
  free(seen);
  free(store);
}

/* Copies the program under another name, to serve as the old build. */
static char *copy_program(const char *program, const char *directory) {
  char *path = path_join(directory, TESTBED_OLD_PROGRAM);
  struct bytes content = {0};
  struct error error = {0};
  CHECK(file_read(program, &content, &error) == 0, "%s", error.message);
  CHECK(file_replace(path, content.data, content.size, &error) == 0, "%s", error.message);
  CHECK(chmod(path, 0755) == 0, "cannot make %s executable", path);
  bytes_free(&content);
  return path;
}

void testbed_open(struct testbed *testbed, const struct testbed_options *wanted) {
  const bool masters = wanted->needs & (CAPABILITY_BIT(CAN_MEMBERS) | CAPABILITY_BIT(CAN_TRANSFER));
  /* Use long timeouts, because the admin command that queries the masters is slow, especially in sanitizer
   * builds. */
  static const char *const unhurried[] = {"--election-timeout", "3000", "--heartbeat", "200", NULL};
  char *program = test_program(masters ? "../bin/assay-master" : "assay-echo-node"),
       *history = path_join(wanted->directory, "nemesis.jsonl");
  char *old = copy_program(program, wanted->directory);
  struct words variables = {0};
  words_add(&variables, "MASTER=%s", old);
  const struct cluster_options cluster = {.provider = PROVIDER_NETNS,
                                          .link = wanted->link,
                                          .seed = 1,
                                          .needs = wanted->needs,
                                          .nodes = TESTBED_NODES,
                                          .variables = test_master(program),
                                          .old = (const char *const *)variables.items,
                                          .extra = masters ? unhurried : NULL,
                                          .directory = wanted->directory};
  const struct nemesis_options options = {.families = "none", .seed = 1, .history = history};
  struct error error = {0};
  *testbed = (struct testbed){0};
  CHECK(uv_loop_init(&testbed->loop) == 0, "no loop");
  uv_timer_init(&testbed->loop, &testbed->deadline);
  CHECK(cluster_new(&testbed->loop, &cluster, &testbed->cluster, &error) == 0, "%s", error.message);
  if (wanted->needs & CAPABILITY_BIT(CAN_ZOOKEEPER))
    start_sidecars(testbed, wanted->directory);
  if (wanted->needs & CAPABILITY_BIT(CAN_STORE))
    share_store(testbed, wanted->directory);
  CHECK(nemesis_new(&testbed->loop, testbed->cluster, &options, on_event, testbed, &testbed->nemesis,
                    &error) == 0,
        "%s", error.message);
  if (masters)
    testbed->masters = masters_open(testbed);
  else
    start_nodes(testbed);
  nemesis_start(testbed->nemesis);
  free(history);
  free(old);
  free(program);
}

struct stopped {
  struct testbed *testbed;
  bool done;
};

static void on_stopped(void *context, int status, const struct error *error) {
  struct stopped *stopped = context;
  stopped->done = true;
  uv_stop(&stopped->testbed->loop);
  if (status != 0)
    snprintf(stopped->testbed->problem, sizeof stopped->testbed->problem, "not everything is healed: %.200s",
             error->message);
}

void testbed_close(struct testbed *testbed) {
  struct stopped stopped = {.testbed = testbed};
  const int64_t give_up_ns = time_monotonic_ns() + HEALED_WITHIN_MS * NS_PER_MS;
  if (!cluster_lacks(testbed->cluster, CAN_UPGRADE)) /* One step is enough. */
    nemesis_abandon_clocks(testbed->nemesis);
  nemesis_stop(testbed->nemesis, on_stopped, &stopped);
  while (!stopped.done)
    CHECK(wait_until(testbed, give_up_ns), "the nemesis does not stop");
  if (testbed->masters)
    masters_close(testbed->masters);
  nemesis_free(testbed->nemesis);
  cluster_free(testbed->cluster);
  uv_close((uv_handle_t *)&testbed->deadline, NULL);
  uv_run(&testbed->loop, UV_RUN_DEFAULT);
  CHECK(uv_loop_close(&testbed->loop) == 0, "handles are left on the loop");
  json_decref(testbed->installed);
  json_decref(testbed->healed);
}

/* Waits for an installation or a heal that is in progress. */
static int await_progress(struct testbed *testbed, struct error *error) {
  const int64_t give_up_ns = time_monotonic_ns() + HEALED_WITHIN_MS * NS_PER_MS;
  int status;
  while ((status = nemesis_progress(testbed->nemesis, testbed->fault, error)) > 0) {
    for (size_t i = 0; i < TESTBED_NODES && !cluster_lacks(testbed->cluster, CAN_UPGRADE); i++)
      note_answer(testbed, i);
    CHECK(wait_until(testbed, give_up_ns), "the installation or the heal does not finish");
  }
  return status;
}

bool testbed_install(struct testbed *testbed, const char *fault, const char *overrides, struct error *error) {
  struct bytes entry = {0};
  bytes_append_format(&entry, "{\"fault\": \"%s\"%s%s}", fault, overrides ? ", " : "",
                      overrides ? overrides : "");
  bytes_append_u8(&entry, 0);
  int status = nemesis_install(testbed->nemesis, (const char *)entry.data, &testbed->fault, error);
  if (status == 0)
    status = await_progress(testbed, error);
  bytes_free(&entry);
  CHECK(status != 0 || testbed->installed, "the installation was not reported");
  return status == 0;
}

bool testbed_heal(struct testbed *testbed, struct error *error) {
  if (testbed->healed && testbed->cluster->places) /* A crash point ends by itself. */
    return true;
  int status = nemesis_heal(testbed->nemesis, testbed->fault, error);
  if (status == 0)
    status = await_progress(testbed, error);
  CHECK(status != 0 || testbed->healed, "the heal was not reported");
  return status == 0;
}

void testbed_turn(struct testbed *testbed) {
  uv_run(&testbed->loop, UV_RUN_NOWAIT);
}

bool testbed_await_acts(struct testbed *testbed, size_t acts, int timeout_ms) {
  const int64_t give_up_ns = time_monotonic_ns() + timeout_ms * NS_PER_MS;
  while (testbed->acts < acts && wait_until(testbed, give_up_ns))
    ;
  return testbed->acts >= acts;
}

bool testbed_await_over(struct testbed *testbed, int timeout_ms) {
  const int64_t give_up_ns = time_monotonic_ns() + timeout_ms * NS_PER_MS;
  while (nemesis_is_watching(testbed->nemesis) && wait_until(testbed, give_up_ns))
    ;
  return !nemesis_is_watching(testbed->nemesis);
}

/* -- The fault's details --------------------------------------------------------------------------------- */

static bool names(const json_t *list, size_t node) {
  char name[NODE_NAME_SIZE];
  size_t i;
  json_t *item;
  snprintf(name, sizeof name, "n%zu", node + 1);
  json_array_foreach(list, i, item) if (strcmp(json_string_value(item), name) == 0) return true;
  return false;
}

double testbed_number(const struct testbed *testbed, const char *name) {
  const json_t *number = json_object_get(json_object_get(testbed->installed, "numbers"), name);
  CHECK(json_is_number(number), "the event lacks the parameter %s", name);
  return json_number_value(number);
}

bool testbed_is_target(const struct testbed *testbed, size_t node) {
  return names(json_object_get(testbed->installed, "targets"), node);
}

bool testbed_is_affected(const struct testbed *testbed, size_t node) {
  return testbed->installed && !testbed->healed && testbed_is_target(testbed, node);
}

size_t testbed_targets(const struct testbed *testbed) {
  return json_array_size(json_object_get(testbed->installed, "targets"));
}

size_t testbed_first_target(const struct testbed *testbed) {
  size_t node = 0;
  while (node < TESTBED_NODES && !testbed_is_target(testbed, node))
    node++;
  CHECK(node < TESTBED_NODES, "a fault without targets");
  return node;
}

bool testbed_hears(const struct testbed *testbed, size_t node, size_t other) {
  char name[NODE_NAME_SIZE];
  snprintf(name, sizeof name, "n%zu", node + 1);
  return testbed->healed ||
         !names(json_object_get(json_object_get(testbed->installed, "grudge"), name), other);
}

/* -- Requests -------------------------------------------------------------------------------------------- */

static bool ask(struct testbed *testbed, size_t node, int timeout_ms, char *reply, const char *format,
                va_list arguments) {
  char question[256];
  const int length = snprintf(question, sizeof question, "#%u ", ++testbed->questions);
  vsnprintf(question + length, sizeof question - (size_t)length, format, arguments);
  return probe_ask(cluster_client_address(testbed->cluster, node), question, timeout_ms, reply,
                   TESTBED_REPLY_SIZE);
}

bool testbed_ask(struct testbed *testbed, size_t node, int timeout_ms, char reply[TESTBED_REPLY_SIZE],
                 const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const bool answered = ask(testbed, node, timeout_ms, reply, format, arguments);
  va_end(arguments);
  return answered;
}

void testbed_must_ask(struct testbed *testbed, size_t node, char reply[TESTBED_REPLY_SIZE],
                      const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const bool answered = ask(testbed, node, ANSWER_WITHIN_MS, reply, format, arguments);
  va_end(arguments);
  CHECK(answered, "node n%zu does not answer its clients", node + 1);
}

struct file_answer file_answer_parse(const char *reply) {
  struct file_answer answer = {0};
  long long ns;
  CHECK(sscanf(reply, "%d %lld %511s", &answer.error, &ns, answer.runs) >= 2, "invalid response '%s'", reply);
  answer.ms = (double)ns / (double)NS_PER_MS;
  return answer;
}

struct file_answer testbed_ask_file(struct testbed *testbed, size_t node, const char *question) {
  char reply[TESTBED_REPLY_SIZE];
  testbed_must_ask(testbed, node, reply, "%s", question);
  return file_answer_parse(reply);
}

/* -- Connectivity ---------------------------------------------------------------------------------------- */

/* Stores the last token that a node has received from each other node, or 0 if it is older than `since`. */
static void look(struct testbed *testbed, size_t node, unsigned since, unsigned *tokens) {
  char reply[TESTBED_REPLY_SIZE];
  testbed_must_ask(testbed, node, reply, "heard");
  char *at = reply;
  for (size_t other = 0; other < TESTBED_NODES; other++) {
    const char *word = strsep(&at, " ");
    CHECK(word, "the response of node n%zu is too short: '%s'", node + 1, reply);
    const unsigned token = (unsigned)strtoul(word, NULL, 10);
    tokens[other] = token >= since ? token : 0;
  }
}

/* Every node sends two tokens. Frames stay in order, so once the expected second tokens have arrived, any
 * first token that wrongly got through has arrived too. */
void testbed_listen(struct testbed *testbed, bool heard[TESTBED_NODES * TESTBED_NODES]) {
  const unsigned first = testbed->token + 1, second = testbed->token + 2;
  char reply[TESTBED_REPLY_SIZE];
  bool answers[TESTBED_NODES];
  testbed->token = second;
  memset(heard, false, TESTBED_NODES * TESTBED_NODES);
  for (size_t i = 0; i < TESTBED_NODES; i++)
    answers[i] = cluster_node_state(testbed->cluster, i) == NODE_RUNNING;
  for (unsigned token = first; token <= second; token++)
    for (size_t i = 0; i < TESTBED_NODES; i++)
      if (answers[i])
        testbed_must_ask(testbed, i, reply, "send %u", token);
  const int64_t give_up_ns = time_monotonic_ns() + HEARD_WITHIN_MS * NS_PER_MS;
  for (size_t node = 0; node < TESTBED_NODES; node++) {
    unsigned tokens[TESTBED_NODES] = {0};
    for (bool complete = !answers[node]; !complete;) {
      look(testbed, node, first, tokens);
      complete = true;
      for (size_t other = 0; other < TESTBED_NODES; other++)
        complete = complete && (other == node || !answers[other] || !testbed_hears(testbed, node, other) ||
                                tokens[other] == second);
      complete = complete || time_monotonic_ns() > give_up_ns;
    }
    for (size_t other = 0; other < TESTBED_NODES; other++)
      heard[node * TESTBED_NODES + other] = tokens[other] > 0;
  }
}
