/* fs.c: `assay fs`, which performs one file-system operation on a running cluster.
 *
 * Exit codes: 0 success; 1 the operation failed and had no effect; 3 the cluster is unreachable or the
 * outcome is unknown; 64 usage error. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/master/fs/batch.h"
#include "harness/master/fs/data.h"
#include "harness/master/fs/ls.h"
#include "harness/settings/settings.h"

#define FAILED 1

/* The parsed command line of one operation. */
struct fs_session {
  struct masters masters;
  const char *name;    /* name of the subcommand, such as "mkdir" */
  const char *subject; /* first argument, also used in messages: a path, block id or batch file */
  const char *object;  /* second argument: a destination or a value */
  bool json;
  bool quiet;   /* for exists: report only through the exit code */
  bool is_long; /* value of --long, for ls */
  int64_t if_version, length, worker;
  const char *reads; /* value of --reads, for read operations */
  struct arguments request;
  struct fs_listing *listing; /* entries that ls prints as text */
};

/* -- Output ---------------------------------------------------------------------------------------------- */

static const char *kind_of(enum inode_kind kind) {
  return kind == INODE_FILE ? "file" : "dir";
}

static json_t *entries_json(const struct answer *answer) {
  json_t *entries = json_array();
  for (size_t i = 0; i < answer->entry_count; i++)
    json_array_append_new(entries, json_pack("{s:s, s:s, s:I}", "name", as_utf8(answer->entries[i].name.data),
                                             "kind", kind_of(answer->entries[i].kind), "creator",
                                             (json_int_t)answer->entries[i].creator));
  return entries;
}

static json_t *blocks_json(const struct reply *reply, bool places) {
  json_t *blocks = json_array();
  const struct block_place *place = reply->places, *end = place + reply->place_count;
  for (size_t i = 0; i < reply->answer.block_entry_count; i++) {
    const struct block_entry *entry = &reply->answer.blocks[i];
    json_t *block = json_pack("{s:I}", "block", (json_int_t)entry->block), *workers = json_array();
    if (entry->committed)
      json_object_set_new(block, "length", json_integer((json_int_t)entry->length));
    for (; place < end && place->block == i; place++) {
      const struct listed_worker *worker = &reply->workers[place->worker];
      json_array_append_new(workers, json_pack("{s:I, s:s}", "worker", (json_int_t)worker->id, "address",
                                               worker->address.data));
    }
    if (places)
      json_object_set(block, "workers", workers);
    json_decref(workers);
    json_array_append_new(blocks, block);
  }
  return blocks;
}

static void add_number(json_t *object, const char *name, bool present, uint64_t number) {
  if (present)
    json_object_set_new(object, name, json_integer((json_int_t)number));
}

static void add_answer(json_t *object, const struct arguments *args, const struct answer *answer) {
  const unsigned seen = answer->seen;
  if (seen & SEEN_KIND)
    json_object_set_new(object, "kind", json_string(kind_of(answer->inode_kind)));
  add_number(object, "creator", seen & SEEN_CREATOR, answer->creator);
  add_number(object, "version", seen & SEEN_VERSION, answer->version);
  if (seen & SEEN_VALUE)
    json_object_set_new(object, "value", json_string(as_utf8(answer->value.data)));
  if (seen & SEEN_COMPLETED)
    json_object_set_new(object, "completed", json_boolean(answer->completed));
  add_number(object, "length", seen & SEEN_LENGTH, answer->length);
  add_number(object, "blocks", seen & SEEN_BLOCK_COUNT, answer->block_count);
  add_number(object, "children", seen & SEEN_CHILD_COUNT, answer->child_count);
  if (seen & SEEN_ENTRIES)
    json_object_set_new(object, "entries", entries_json(answer));
  if (seen & SEEN_EXISTS)
    json_object_set_new(object, "exists", json_boolean(answer->exists));
  add_number(object, "block", seen & SEEN_BLOCK, answer->block);
  if (seen & SEEN_ANSWERS) {
    json_t *answers = json_array();
    for (size_t i = 0; i < answer->item_count; i++) {
      json_t *item = json_object();
      add_answer(item, &args->items[i], &answer->items[i]);
      json_array_append_new(answers, item);
    }
    json_object_set_new(object, "answers", answers);
  }
}

static void print_json(const struct fs_session *session, const struct reply *reply) {
  static const char *const outcomes[] = {"ok", "fail", "info"};
  json_t *object = json_pack("{s:s, s:s, s:s, s:I, s:I, s:I}", "operation", session->name, "path",
                             as_utf8(session->subject), "outcome", outcomes[reply->outcome], "node",
                             (json_int_t)reply->node, "term", (json_int_t)reply->term, "commit",
                             (json_int_t)reply->commit);
  const enum operation_kind kind = session->request.kind;
  if (reply->outcome == OUTCOME_OK)
    add_answer(object, &session->request, &reply->answer);
  else
    json_object_set_new(object, "error", json_string(answer_name(reply->answer.code)));
  if (reply->source.size > 0)
    json_object_set_new(object, "source", json_string(as_utf8(reply->source.data)));
  if (reply->outcome == OUTCOME_OK && (kind == OPERATION_BLOCKS || kind == OPERATION_LOCATE))
    json_object_set_new(object, "blocks", blocks_json(reply, kind == OPERATION_LOCATE));
  add_number(object, "at", reply->answer.seen & SEEN_AT, reply->answer.at);
  document_print(object);
}

static void print_stat(const char *path, const struct reply *reply) {
  const struct answer *answer = &reply->answer;
  printf("path       %s\nkind       %s\nversion    %" PRIu64 "\ncreator    %" PRIu64 "\nvalue      %s\n",
         shown_on(stdout, path), kind_of(answer->inode_kind), answer->version, answer->creator,
         shown_on(stdout, answer->value.data));
  if (answer->inode_kind == INODE_FILE)
    printf("length     %" PRIu64 "\nblocks     %" PRIu64 "\ncompleted  %s\n", answer->length,
           answer->block_count, answer->completed ? "yes" : "no");
  else
    printf("children   %" PRIu64 "\n", answer->child_count);
  if (reply->source.size > 0)
    printf("source     %s\n", shown_on(stdout, reply->source.data));
}

static void print_places(const struct reply *reply) {
  const struct block_place *place = reply->places, *end = place + reply->place_count;
  for (size_t i = 0; i < reply->answer.block_entry_count; i++) {
    const struct block_entry *block = &reply->answer.blocks[i];
    const bool somewhere = place < end && place->block == i;
    printf("%20" PRIu64 " %14" PRIu64 "%s", block->block, block->length, somewhere ? "" : " nowhere");
    for (; place < end && place->block == i; place++) {
      const struct listed_worker *worker = &reply->workers[place->worker];
      printf(" %" PRIu64 "@%s", worker->id, shown(worker->address.data));
    }
    putchar('\n');
  }
}

static void print_text(const struct fs_session *session, const struct reply *reply) {
  switch (session->request.kind) {
  case OPERATION_STAT:
    print_stat(session->request.path.data, reply);
    break;
  case OPERATION_EXISTS:
    printf("%s\n", reply->answer.exists ? "true" : "false");
    break;
  case OPERATION_SET:
  case OPERATION_COMPLETE:
    printf("version %" PRIu64 "\n", reply->answer.version);
    break;
  case OPERATION_ADD_BLOCK:
    printf("block %" PRIu64 "\n", reply->answer.block);
    break;
  case OPERATION_BLOCKS:
    for (size_t i = 0; i < reply->answer.block_entry_count; i++)
      if (reply->answer.blocks[i].committed)
        printf("%20" PRIu64 " %14" PRIu64 "\n", reply->answer.blocks[i].block,
               reply->answer.blocks[i].length);
      else
        printf("%20" PRIu64 " %14s\n", reply->answer.blocks[i].block, "uncommitted");
    break;
  case OPERATION_LOCATE:
    print_places(reply);
    break;
  case OPERATION_BATCH:
    printf("%s done\n", quantity_of((int64_t)session->request.item_count, "operation").text);
    break;
  default:
    break;
  }
}

/* -- Sending the request --------------------------------------------------------------------------------- */

static void show(void *context, const struct reply *reply) {
  struct fs_session *session = context;
  if (session->json && !session->quiet)
    print_json(session, reply);
  else if (reply->outcome != OUTCOME_OK || session->quiet)
    return;
  else if (session->request.kind == OPERATION_LIST)
    session->listing = fs_ls_take(session->subject, reply);
  else
    print_text(session, reply);
}

static int execute(struct fs_session *session, struct error *error) {
  struct masters *masters = &session->masters;
  struct master_client_options options = {.request_timeout_ns = masters->timeout_ns, .retry = true};
  int status = settings_choose_reads(session->reads, &options.any_node, error);
  if (status == 0)
    status = masters_open(masters, options, error);
  if (status != 0)
    return status;
  const struct reply reply = masters_call(masters, session->request, show, session);
  int exit_code = masters_explain(masters, session->subject, &reply);
  if (exit_code == 0 && session->quiet)
    exit_code = reply.answer.exists ? 0 : FAILED;
  if (session->listing)
    exit_code = fs_ls_show(masters, session->listing, session->is_long);
  masters_close(masters);
  return exit_code;
}

/* ---- The commands ---- */

static int parse_block(struct arguments *request, const char *text, struct error *error) {
  char *end;
  errno = 0;
  request->block = strtoull(text, &end, 10);
  if (errno == 0 && *text >= '0' && *text <= '9' && *end == '\0')
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "invalid block id '%.200s': assay fs add-block and assay fs blocks print the "
                   "ids",
                   text);
}

static int run_batch(struct fs_session *session, struct error *error) {
  struct history *batch;
  int code = ERR_BAD_INPUT;
  if (fs_batch_read(session->subject, &batch, error) == 0) {
    session->request = *batch->operations->arguments;
    code = execute(session, error);
  }
  history_free(batch);
  return code;
}

static int run(void *context, struct error *error) {
  struct fs_session *session = context;
  struct arguments *request = &session->request;
  request->length = (uint64_t)session->length;
  request->worker = (uint64_t)session->worker;
  request->has_if_version = session->if_version >= 0;
  request->if_version = request->has_if_version ? (uint64_t)session->if_version : 0;
  if (request->kind == OPERATION_BATCH)
    return run_batch(session, error);
  const unsigned takes = operation_describe(request->kind)->required;
  if (takes & HAS_BLOCK) {
    const int status = parse_block(request, session->subject, error);
    return status != 0 ? status : execute(session, error);
  }
  request->path = text_of(session->subject);
  *(takes & HAS_DESTINATION ? &request->destination : &request->value) = text_of(session->object);
  return execute(session, error);
}

static const struct fs_verb {
  const char *name, *positional;
  enum operation_kind operation;
  const char *summary;
} verbs[] = {
    {"mkdir", "PATH", OPERATION_MKDIR, "Creates a directory."},
    {"create", "PATH", OPERATION_CREATE, "Creates an empty file, which stays open until assay fs complete."},
    {"complete", "PATH", OPERATION_COMPLETE, "Marks a file as complete."},
    {"add-block", "PATH", OPERATION_ADD_BLOCK, "Adds a block to an open file, and prints its id."},
    {"commit-block", "BLOCK", OPERATION_COMMIT_BLOCK, "Commits a block with its length."},
    {"blocks", "PATH", OPERATION_BLOCKS, "Lists the ids and lengths of a file's blocks, in order."},
    {"locate", "PATH", OPERATION_LOCATE,
     "Lists the ids and lengths of a file's blocks, and the live workers that store them."},
    {"batch", "FILE", OPERATION_BATCH,
     "Applies the operations in FILE (- for standard input) atomically: all of them or none. FILE has one\n"
     "operation per line, in the format of a history:\n"
     "  {\"f\": \"create\", \"value\": {\"path\": \"/a/f\", \"parents\": true}}\n"
     "A batch may contain mkdir, create, complete, delete, rename, set and commit-block."},
    {"rm", "PATH", OPERATION_DELETE, "Removes a file or a directory atomically."},
    {"mv", "FROM TO", OPERATION_RENAME, "Renames a file or a directory to a path that does not exist."},
    {"set", "PATH VALUE", OPERATION_SET, "Sets the value of a file or a directory."},
    {"stat", "PATH", OPERATION_STAT, "Shows the attributes of a file or a directory."},
    {"ls", "[PATH]", OPERATION_LIST,
     "Lists a directory (default /): d or -, version, children or length, creator, path. The names are a\n"
     "consistent snapshot; each version and size is fetched afterwards. On a terminal, control characters in\n"
     "names are shown as escapes such as \\n"
     ". Other programs get the names unchanged."},
    {"exists", "PATH", OPERATION_EXISTS,
     "Prints true if the path exists and false if not. Exits with 0 in both cases."},
};

/* Runs the operation that argv[0] names. */
static int operation_command(int argc, char **argv) {
  const struct fs_verb *verb = verbs;
  while (strcmp(verb->name, argv[0]) != 0)
    verb++;
  char program[32];
  snprintf(program, sizeof program, "assay fs %s", verb->name);
  struct fs_session s = {.masters = {.program = program, .store = "store", .timeout_ns = 5 * NS_PER_S},
                         .name = verb->name,
                         .subject = "/",
                         .is_long = true,
                         .if_version = -1,
                         .reads = "primary",
                         .request.kind = verb->operation};
#define OF(operation) (UINT64_C(1) << OPERATION_##operation)
  const uint64_t reads = OF(STAT) | OF(LIST) | OF(EXISTS) | OF(BLOCKS) | OF(LOCATE);
  const struct {
    uint64_t operations; /* bit set of the operations that accept the flag */
    struct flag flag;
  } own[] = {
      {OF(MKDIR) | OF(CREATE),
       {"parents", FLAG_BOOL, &s.request.parents, NULL, "create missing parent directories", 0, 0}},
      {OF(MKDIR),
       {"exist-ok", FLAG_BOOL, &s.request.exist_ok, NULL, "succeed if the directory already exists", 0, 0}},
      {OF(CREATE), {"overwrite", FLAG_BOOL, &s.request.overwrite, NULL, "replace an existing file", 0, 0}},
      {OF(COMPLETE) | OF(COMMIT_BLOCK),
       {"length", FLAG_SIZE, &s.length, "SIZE", "length in bytes (default 0)", 0, 9e18}},
      {OF(COMMIT_BLOCK),
       {"worker", FLAG_INT, &s.worker, "ID",
        "id of the worker that stores the block (default 0: unspecified)", 0, 9e18}},
      {OF(DELETE),
       {"recursive", FLAG_BOOL, &s.request.recursive, NULL, "remove a directory and all its contents", 0, 0}},
      {OF(SET),
       {"if-version", FLAG_INT, &s.if_version, "N", "set the value only if the current version is N", 0,
        9e18}},
      {OF(LIST),
       {"long", FLAG_BOOL, &s.is_long, NULL,
        "also show version, size and creator (default; --long=false shows only names)", 0, 0}},
      {OF(EXISTS),
       {"quiet", FLAG_BOOL, &s.quiet, NULL, "print nothing; exit with 0 if the path exists and 1 if not", 0,
        0}},
      {reads,
       {"reads", FLAG_STRING, &s.reads, "WHERE", "node to read from: primary or any (default primary)", 0,
        0}},
  };
#undef OF
  const struct flag shared[] = {MASTERS_FLAGS(&s.masters, "time to wait for the result (default 5s)"),
                                JSON_FLAG(&s.json)};
  struct flag flags[ARRAY_SIZE(own) + ARRAY_SIZE(shared)];
  size_t count = 0;
  for (size_t i = 0; i < ARRAY_SIZE(own); i++)
    if (own[i].operations >> verb->operation & 1)
      flags[count++] = own[i].flag;
  for (size_t i = 0; i < ARRAY_SIZE(shared); i++)
    flags[count++] = shared[i];
  return command_run(&(struct command_frame){.program = program,
                                             .summary = verb->summary,
                                             .positional = verb->positional,
                                             .values = {&s.subject, &s.object},
                                             .flags = flags,
                                             .flag_count = count,
                                             .run = run,
                                             .context = &s},
                     argc, argv);
}

int fs_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"mkdir", "create a directory", operation_command},
      {"create", "create an empty file", operation_command},
      {"complete", "mark a file as complete", operation_command},
      {"add-block", "add a block to a file", operation_command},
      {"commit-block", "commit a block with its length", operation_command},
      {"blocks", "show the blocks of a file", operation_command},
      {"batch", "apply several operations atomically", operation_command},
      {"put", "upload a local file", put_command},
      {"get", "download a file", get_command},
      {"cat", "print a file", cat_command},
      {"persist", "write a file under a mount back to the mounted directory", persist_command},
      {"locate", "show which workers store a file's blocks", operation_command},
      {"rm", "remove a file or a directory", operation_command},
      {"mv", "rename a file or a directory", operation_command},
      {"set", "set a value, optionally only at a given version", operation_command},
      {"stat", "show the attributes of a path", operation_command},
      {"ls", "list a directory", operation_command},
      {"exists", "test whether a path exists", operation_command},
  };
  return command_dispatch("assay fs", "Performs one file-system operation on a running cluster.", commands,
                          ARRAY_SIZE(commands), argc, argv);
}
