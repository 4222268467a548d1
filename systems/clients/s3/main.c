/* main.c: the program assay-s3. It is separate from assay because loading libcurl and its dependencies would
 * slow the start of every command. */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/version.h"
#include "systems/clients/s3/bucket/access.h"
#include "systems/clients/s3/bucket/probe.h"
#include "systems/clients/s3/bucket/removal.h"
#include "systems/clients/s3/serve.h"

struct job {
  const char *url, *run;
  bool has_mixed_bodies;
  struct s3_connection connection;
};

static int serve(struct job *job, struct error *error) {
  (void)error;
  s3_serve(job->connection.endpoint, job->has_mixed_bodies);
  return 0;
}

static int set_up(struct job *job, struct error *error) {
  if (!s3_send_with_retries(&job->connection, &(struct s3_request){.method = "PUT"}) &&
      job->connection.response.status != 409)
    return s3_explain(&job->connection, "create the bucket", error);
  return s3_check_access(&job->connection, job->has_mixed_bodies, &(bool){true}, error);
}

static int probe(struct job *job, struct error *error) {
  json_t *event = s3_probe(job->connection.endpoint, job->has_mixed_bodies, getenv("ASSAY_SHAPES") ?: "");
  (void)error;
  json_dumpf(event, stdout, JSON_COMPACT);
  putchar('\n');
  json_decref(event);
  return 0;
}

static int remove_prefix(struct job *job, struct error *error) {
  const struct s3_endpoint *endpoint = job->connection.endpoint;
  const int status = s3_remove_prefix(&job->connection, (struct s3_contents){true, true}, error);
  if (status == 0)
    printf("%s%s/%s is empty\n", endpoint->host, endpoint->bucket, endpoint->prefix);
  return status;
}

/* The other side is harness/run/guard.c. */
static int guard(struct job *job, struct error *error) {
  const struct s3_endpoint *endpoint = job->connection.endpoint;
  int status = s3_check_fresh(&job->connection, error) ?: s3_check_retention(&job->connection, error);
  if (status != 0)
    return status;
  signal(SIGINT, SIG_IGN);
  signal(SIGTERM, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  struct s3_contents contents = {.may_have_versions = true};
  status = s3_check_access(&job->connection, job->has_mixed_bodies, &contents.may_have_versions, error);
  contents.may_have_uploads = status == 0 && job->has_mixed_bodies;
  contents.has_marker = status == 0 && s3_put_marker(&job->connection);
  if (status != 0 && s3_has_expired(&job->connection.response)) /* They were right at first. */
    status = ERR_UNAVAILABLE;
  s3_close(&job->connection);
  if (status == 0) {
    printf("ready %s%s/%s\n", endpoint->host, endpoint->bucket, endpoint->prefix);
    fflush(stdout);
    getchar();
  }
  struct error cause;
  if (s3_remove_prefix(&job->connection, contents, &cause) != 0)
    fprintf(
        stderr,
        "assay-s3: warning: test data may remain below %s: %s\nto remove it later: assay-s3 remove %s %s\n",
        endpoint->prefix, cause.message, shell_word(job->url), job->run);
  return status;
}

static int run(const char *action, const char *url, const char *number, struct error *error) {
  static const struct {
    const char *name;
    int (*run)(struct job *job, struct error *error);
  } actions[] = {
      {"client", serve}, {"setup", set_up}, {"remove", remove_prefix}, {"guard", guard}, {"probe", probe}};
  size_t chosen = 0;
  while (chosen < ARRAY_SIZE(actions) && strcmp(action, actions[chosen].name) != 0)
    chosen++;
  if (chosen == ARRAY_SIZE(actions))
    return error_set(error, ERR_BAD_INPUT, "the action must be remove, client, setup, probe or guard");
  const char *bodies = getenv("S3_BODIES") ?: "";
  if (bodies[0] != '\0' && strcmp(bodies, "mixed") != 0 && strcmp(bodies, "small") != 0)
    return error_set(error, ERR_BAD_INPUT, "S3_BODIES must be mixed or small, not '%s'",
                     shortened(shown(bodies), 40));
  struct s3_endpoint endpoint;
  struct job job = {url, number, strcmp(bodies, "small") != 0, {.endpoint = &endpoint}};
  const int status = s3_endpoint_make(url, number, &endpoint, error) ?: actions[chosen].run(&job, error);
  s3_close(&job.connection);
  words_free(&endpoint.headers);
  return status;
}

int main(int argc, char **argv) {
  if (version_print_if_requested("assay-s3", argc, argv))
    return 0;
  const struct flag_set set = {
      .program = "assay-s3",
      .summary =
          "Works below the prefix assay-NUMBER/ of an S3 bucket (docs/how-to/s3.md).\n"
          "The action remove deletes what a run has left there. assay run uses the others: client executes\n"
          "requests, setup creates the bucket, probe tries each feature, and guard checks access and\n"
          "removes the prefix when its input ends.\n"
          "Exit codes: 0 success, 3 the server failed, 64 usage error or the server refused.",
      .positional = "ACTION URL NUMBER"};
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  if (count != 3) {
    fprintf(stderr, "assay-s3: expected ACTION URL NUMBER, as in: remove http://127.0.0.1:9000/bucket 17\n");
    return EXIT_USAGE;
  }
  struct error error = {0};
  signal(SIGPIPE, SIG_IGN);
  json_object_seed(0); /* Must precede all threads. */
  curl_global_init(CURL_GLOBAL_DEFAULT);
  const int status = run(argv[1], argv[2], argv[3], &error);
  curl_global_cleanup();
  if (status == 0)
    return 0;
  if (strcmp(argv[1], "guard") == 0)
    printf("%s\n", error.message);
  else
    fprintf(stderr, "assay-s3: %s\n", error.message);
  return status == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
}
