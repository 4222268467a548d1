#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "nemesis/cluster/node.h"
#include "nemesis/test/inside.h"
#include "nemesis/test/probe.h"

TestSuite(cluster, .init = scratch_setup, .fini = scratch_teardown);

static struct cluster *make(uv_loop_t *loop, enum provider provider, size_t nodes) {
  return cluster_make(loop, (struct cluster_options){.provider = provider, .nodes = nodes});
}

/* Waits up to 10 s until a node's log contains the text. */
static void await_log(const char *node, const char *text) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s/nodes/%s/log", scratch, node);
  for (int attempt = 0; attempt < 1000; attempt++) {
    struct bytes content = {0};
    file_read((const char *)path.data, &content, NULL);
    const bool found = content.size > 0 && memmem(content.data, content.size, text, strlen(text));
    bytes_free(&content);
    if (found) {
      bytes_free(&path);
      return;
    }
    usleep(10000);
  }
  CHECK(false, "%s never logged '%s'", node, text);
}

/* ---- Links ---- */

static int random_links(void *context) {
  const size_t nodes = *(const size_t *)context;
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, PROVIDER_NETNS, nodes);
  struct probe *probe = probe_new(cluster);
  struct error error = {0};
  struct random random;
  random_seed(&random, nodes);
  bool hears[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  for (int round = 0; round < 12; round++) {
    /* The first round keeps all links, and the second cuts all. */
    const double density = round < 2 ? 1 - round : random_unit(&random);
    size_t cut = 0;
    for (size_t i = 0; i < nodes * nodes; i++) {
      hears[i] = random_chance(&random, density) || i % (nodes + 1) == 0;
      cut += !hears[i];
    }
    CHECK(cluster_set_links(cluster, hears, &error) == 0, "%s", error.message);
    CHECK(cluster_links_clear(cluster, &error) == (cut == 0), "%zu links are cut", cut);
    probe_expect(probe, hears);
    size_t rules;
    uint64_t dropped;
    CHECK(cluster_count_rules(cluster, &rules, &dropped, &error) == 0, "%s", error.message);
    CHECK(rules == cut && dropped == cut, "%zu cut, %zu rules, %zu dropped", cut, rules, (size_t)dropped);
  }
  memset(hears, true, sizeof hears);
  CHECK(cluster_set_links(cluster, hears, &error) == 0, "%s", error.message);
  CHECK(cluster_links_clear(cluster, &error), "%s", error.message);
  probe_expect(probe, hears);
  probe_free(probe);
  cluster_unmake(&loop, cluster);
  return 0;
}

Test(cluster, links_match_the_setting_and_clients_are_never_cut_off) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  for (enum user user = 0; user < USERS; user++) {
    size_t sizes[] = {1, 2, 3, 5};
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
      cr_assert_eq(run_inside(user, random_links, &sizes[i]), 0);
    cr_assert_eq(run_as(user, scratch_empty, scratch), 0);
  }
}

TEST_INSIDE(cluster, links_outlive_restarts, USER_ORDINARY) {
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, PROVIDER_NETNS, 3);
  struct probe *probe = probe_new(cluster);
  struct error error = {0};
  const bool hears[] = {true, false, true, true, true, false, true, true, true};
  CHECK(cluster_set_links(cluster, hears, &error) == 0, "%s", error.message);
  for (size_t i = 0; i < 3; i++) {
    CHECK(cluster_kill(cluster, i, &error) == 0, "%s", error.message);
    CHECK(cluster_start(cluster, i, &error) == 0, "%s", error.message);
  }
  probe_expect(probe, hears);
  probe_free(probe);
  cluster_unmake(&loop, cluster);
}

TEST_INSIDE(cluster, one_cluster_per_sandbox, USER_ORDINARY) {
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, PROVIDER_NETNS, 2), *second;
  const struct cluster_options options = {
      .provider = PROVIDER_NETNS, .nodes = 1, .variables = test_master("/bin/true"), .directory = scratch};
  struct error error = {0};
  CHECK(cluster_new(&loop, &options, &second, &error) == ERR_UNSUPPORTED, "two clusters in one sandbox");
  cluster_unmake(&loop, cluster);
  /* Once the first cluster is freed, another can be created. */
  cluster_unmake(&loop, make(&loop, PROVIDER_NETNS, 2));
}

Test(cluster, netns_outside_of_a_sandbox_is_refused) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  const struct cluster_options options = {
      .provider = PROVIDER_NETNS, .nodes = 1, .variables = test_master("/bin/true"), .directory = scratch};
  struct cluster *cluster;
  struct error error = {0};
  cr_assert_eq(cluster_new(&loop, &options, &cluster, &error), ERR_UNSUPPORTED);
  cr_assert(strstr(error.message, "sandbox"), "%s", error.message);
  uv_loop_close(&loop);
}

/* Two sandboxes run at once with different links, and must not affect each other. */
struct parallel_run {
  bool cut;
  int ready[2], go[2]; /* Pipes for synchronizing the two runs. */
};

static void meet(const struct parallel_run *parallel) {
  char byte = 0;
  CHECK(write(parallel->ready[1], &byte, 1) == 1 && read(parallel->go[0], &byte, 1) == 1, "no partner");
}

static int run_with_partner(void *context) {
  const struct parallel_run *parallel = context;
  const bool cut = parallel->cut;
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, PROVIDER_NETNS, 3);
  struct probe *probe = probe_new(cluster);
  struct error error = {0};
  const bool hears[9] = {true, !cut, !cut, true, true, true, true, true, true};
  CHECK(cluster_set_links(cluster, hears, &error) == 0, "%s", error.message);
  meet(parallel);
  probe_expect(probe, hears);
  meet(parallel);
  probe_free(probe);
  cluster_unmake(&loop, cluster);
  return 0;
}

static pid_t fork_run(struct parallel_run *parallel, enum user user) {
  const pid_t pid = fork();
  if (pid != 0)
    return pid;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  scratch = scratch_make(); /* Each run needs its own directory, because they run as different users. */
  const int code = run_inside(user, run_with_partner, parallel);
  scratch_remove(scratch);
  _exit(code);
}

Test(cluster, two_sandboxes_do_not_disturb_each_other) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  pid_t runs[2];
  struct parallel_run parallel[2] = {{.cut = false}, {.cut = true}};
  for (int i = 0; i < 2; i++) {
    cr_assert(pipe(parallel[i].ready) == 0 && pipe(parallel[i].go) == 0);
    runs[i] = fork_run(&parallel[i], i == 0 ? USER_AS_IS : USER_ORDINARY);
    close(parallel[i].ready[1]);
  }
  for (int stage = 0; stage < 2; stage++) {
    char byte = 0;
    for (int i = 0; i < 2; i++)
      cr_assert_eq(read(parallel[i].ready[0], &byte, 1), 1);
    for (int i = 0; i < 2; i++)
      cr_assert_eq(write(parallel[i].go[1], &byte, 1), 1);
  }
  for (int i = 0; i < 2; i++) {
    int status;
    waitpid(runs[i], &status, 0);
    cr_assert_eq(status, 0);
  }
}

/* ---- Processes ---- */

struct node_deaths {
  size_t count, last;
};

static void note_death(void *context, size_t node) {
  struct node_deaths *deaths = context;
  deaths->count++;
  deaths->last = node;
}

static void check_process_life(uv_loop_t *loop, struct cluster *cluster, struct probe *probe) {
  struct error error = {0};
  struct node_deaths deaths = {0};
  cluster_watch(cluster, note_death, &deaths);
  const pid_t before = cluster_node_pid(cluster, 1);
  CHECK(cluster_node_state(cluster, 1) == NODE_RUNNING, "not running");
  CHECK(cluster_start(cluster, 1, &error) == ERR_NOT_FOUND, "started twice");
  CHECK(cluster_resume(cluster, 1, &error) == ERR_NOT_FOUND, "resumed though not paused");
  CHECK(cluster_pause(cluster, 1, &error) == 0, "%s", error.message);
  CHECK(process_state(before) == 'T' && cluster_node_state(cluster, 1) == NODE_PAUSED, "state %c",
        process_state(before));
  CHECK(cluster_pause(cluster, 1, &error) == ERR_NOT_FOUND, "paused twice");
  CHECK(cluster_resume(cluster, 1, &error) == 0, "%s", error.message);
  probe_await(probe, 1);
  CHECK(cluster_pause(cluster, 1, &error) == 0, "%s", error.message);
  CHECK(cluster_kill(cluster, 1, &error) == 0, "%s", error.message);
  CHECK(kill(before, 0) != 0 && cluster_node_state(cluster, 1) == NODE_STOPPED, "the process is still alive");
  CHECK(cluster_kill(cluster, 1, &error) == ERR_NOT_FOUND, "killed twice");
  CHECK(cluster_start(cluster, 1, &error) == 0, "%s", error.message);
  probe_await(probe, 1);
  CHECK(cluster_node_pid(cluster, 1) != before, "the same process");
  CHECK(cluster_pause(cluster, 1, &error) == 0, "%s", error.message);
  CHECK(cluster_stop(cluster, 1, &error) == 0, "cannot stop a paused node: %s", error.message);
  uv_run(loop, UV_RUN_NOWAIT);
  CHECK(deaths.count == 0, "a requested exit was reported as a crash");

  CHECK(kill(cluster_node_pid(cluster, 0), SIGABRT) == 0, "no node");
  while (deaths.count == 0)
    uv_run(loop, UV_RUN_ONCE); /* This blocks until the pidfd becomes readable. */
  CHECK(deaths.count == 1 && deaths.last == 0 && cluster_node_state(cluster, 0) == NODE_DIED,
        "the crash was not reported");
  CHECK(WTERMSIG(cluster_node_exit_status(cluster, 0)) == SIGABRT, "wrong exit status");
  CHECK(cluster_start(cluster, 0, &error) == 0, "%s", error.message);
  probe_await(probe, 0);

  /* The node crashes just before it is killed. The crash must still be reported. */
  const pid_t victim = cluster_node_pid(cluster, 0);
  CHECK(kill(victim, SIGABRT) == 0, "no node");
  while (process_state(victim) != 'Z')
    poll(NULL, 0, 1);
  CHECK(cluster_kill(cluster, 0, &error) == 0, "%s", error.message);
  CHECK(deaths.count == 2 && cluster_node_state(cluster, 0) == NODE_STOPPED, "the crash was not reported");
}

static int process_life(void *context) {
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, *(const enum provider *)context, 2);
  struct probe *probe = probe_new(cluster);
  check_process_life(&loop, cluster, probe);
  probe_free(probe);
  cluster_unmake(&loop, cluster);
  return 0;
}

Test(cluster, nodes_are_paused_killed_stopped_and_started) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  enum provider provider = PROVIDER_NETNS;
  cr_assert_eq(run_inside(USER_ORDINARY, process_life, &provider), 0);
}

Test(cluster, host_provider_supports_process_faults) {
  enum provider provider = PROVIDER_HOST;
  cr_assert_eq(run_as(USER_AS_IS, process_life, &provider), 0);
}

TEST_APART(cluster, host_provider_cannot_cut_links, USER_AS_IS) {
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, PROVIDER_HOST, 3);
  struct probe *probe = probe_new(cluster);
  const bool hears[9] = {true};
  struct error error = {0};
  CHECK(cluster_set_links(cluster, hears, &error) == ERR_UNSUPPORTED, "the links were cut");
  CHECK(strstr(error.message, "the host provider cannot cut links"), "%s", error.message);
  CHECK(cluster_links_clear(cluster, &error), "%s", error.message);
  const bool all[9] = {true, true, true, true, true, true, true, true, true};
  probe_expect(probe, all);
  probe_free(probe);
  cluster_unmake(&loop, cluster);
}

TEST_APART(cluster, a_missing_program_is_named_in_the_log, USER_AS_IS) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  const struct cluster_options options = {.provider = PROVIDER_HOST,
                                          .nodes = 1,
                                          .variables = test_master("/nonexistent/master"),
                                          .directory = scratch};
  struct cluster *cluster;
  struct error error = {0};
  CHECK(cluster_new(&loop, &options, &cluster, &error) == 0, "%s", error.message);
  CHECK(cluster_start(cluster, 0, &error) == 0, "%s", error.message);
  while (cluster_node_state(cluster, 0) != NODE_DIED)
    uv_run(&loop, UV_RUN_ONCE);
  CHECK(WEXITSTATUS(cluster_node_exit_status(cluster, 0)) == 127, "wrong exit status");
  await_log("n1", "/nonexistent/master: not found");
  cluster_unmake(&loop, cluster);
}

/* ---- Nodes that crash or hang ---- */

static void on_hung(void *context, size_t node) {
  *(int *)context = (int)node;
}

TEST_APART(cluster, a_hung_node_is_reported_before_it_is_killed, USER_AS_IS) {
  char *program = test_program("assay-echo-node");
  const char *const extra[] = {"--deaf", "yes", NULL};
  const struct cluster_options options = {.provider = PROVIDER_HOST,
                                          .nodes = 1,
                                          .variables = test_master(program),
                                          .directory = scratch,
                                          .extra = extra};
  struct cluster *cluster;
  struct error error = {0};
  uv_loop_t loop;
  int hung = -1;
  uv_loop_init(&loop);
  CHECK(cluster_new(&loop, &options, &cluster, &error) == 0, "%s", error.message);
  CHECK(cluster_start(cluster, 0, &error) == 0, "%s", error.message);
  cluster_watch_hung(cluster, on_hung, &hung);
  await_log("n1", "node 1 starts");
  CHECK(cluster_stop(cluster, 0, &error) == ERR_TIMEOUT, "a node that ignores SIGTERM stopped");
  CHECK(hung == 0, "the hang was not reported: %d", hung);
  CHECK(cluster_node_state(cluster, 0) == NODE_STOPPED, "the node was not killed");
  free(program);
  cluster_unmake(&loop, cluster);
}

TEST_APART(cluster, a_node_can_dump_core_in_its_directory, USER_AS_IS) {
  uv_loop_t loop;
  /* AddressSanitizer would otherwise disable core files once the node has started. */
  setenv("ASAN_OPTIONS", "disable_coredump=0", 1);
  struct cluster *cluster = make(&loop, PROVIDER_HOST, 2);
  const pid_t pid = cluster_node_pid(cluster, 1);
  char path[64], where[4096];
  await_log("n2", "node 2 starts"); /* By then its directory and limits have been set. */
  snprintf(path, sizeof path, "/proc/%d/cwd", (int)pid);
  const ssize_t length = readlink(path, where, sizeof where - 1);
  CHECK(length > 9 && memcmp(where + length - 9, "/nodes/n2", 9) == 0, "the working directory is %.*s",
        (int)length, where);
  struct rlimit limit;
  CHECK(prlimit(pid, RLIMIT_CORE, NULL, &limit) == 0, "no limits");
  CHECK(limit.rlim_cur == limit.rlim_max || limit.rlim_cur == CORE_BYTES_MAX, "cores of %llu bytes",
        (unsigned long long)limit.rlim_cur);
  cluster_unmake(&loop, cluster);
}

/* Nodes must not outlive the process that owns them, even if it is killed with SIGKILL. */
static int owner_ends[2];

static int owner(void *context) {
  uv_loop_t loop;
  struct cluster *cluster = make(&loop, *(const enum provider *)context, 1);
  const pid_t pid = cluster_node_pid(cluster, 0);
  CHECK(write(owner_ends[1], &pid, sizeof pid) == sizeof pid, "cannot write to the pipe");
  while (pause() != 0)
    ;
  return 0;
}

/* Reads the state only once, because a zombie can be reaped at any moment. */
static bool has_ended(pid_t pid) {
  const char state = process_state(pid);
  return state == 'Z' || state == 'X' || state == '-';
}

Test(cluster, nodes_die_with_their_owner) {
  enum provider provider = PROVIDER_HOST;
  cr_assert_eq(pipe(owner_ends), 0);
  const pid_t owning = fork();
  if (owning == 0)
    _exit(owner(&provider));
  pid_t node;
  cr_assert_eq(read(owner_ends[0], &node, sizeof node), (ssize_t)sizeof node);
  kill(owning, SIGKILL);
  waitpid(owning, NULL, 0);
  for (int i = 0; i < 5000 && !has_ended(node); i++)
    poll(NULL, 0, 1);
  cr_assert(has_ended(node));
}
