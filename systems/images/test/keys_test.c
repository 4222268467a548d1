#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/test/scratch_directory.h"
#include "systems/description.h"

static char *folder;
static struct error error;

static void make_folder(void) {
  folder = scratch_directory_make();
}

static void remove_folder(void) {
  scratch_directory_remove(folder);
}

TestSuite(images, .init = make_folder, .fini = remove_folder);

static void write_file(const char *name, const char *text) {
  char *path = path_join(folder, name);
  cr_assert_eq(file_replace(path, text, strlen(text), NULL), 0);
  free(path);
}

/* Returns NULL if the text is refused. It gets a client in its last line. */
static struct system_description *parse(const char *text) {
  struct bytes whole = {0};
  struct system_description *system = NULL;
  bytes_append_format(&whole, "%s\nclient c\n", text);
  write_file("system", (const char *)whole.data);
  bytes_free(&whole);
  system_open(folder, &system, &error);
  return system;
}

Test(images, roles_and_tasks_inherit_the_first_keys) {
  struct system_description *system =
      parse("image ${DB:-db:1}\nuser 7:8\nvolume /data/\nport 80\nsetup true\n"
            "role a\nhostnames a1,db a2\nvolume './x y:/etc/x:ro on a2'\nafter first a\n"
            "role b\nimage $B\nnodes 2\nport 1 2\nstart b\nvolume tmpfs:/run\n"
            "task first\nvolume keys:/keys\ntask last\nafter b");
  cr_assert(system, "%s", error.message);
  const struct system_role *a = &system->roles[0], *b = &system->roles[1];
  cr_expect_eq(system->nodes, 4);
  cr_expect_str_eq(a->start, "exec entrypoint cmd");
  cr_expect_str_eq(b->container.image, "$B");
  cr_expect_str_eq(system->tasks[1].container.image, "${DB:-db:1}");
  cr_expect_str_eq(b->container.user, "7:8");
  cr_expect_eq(system->variables.count, 2);
  cr_assert_eq(a->container.volume_count, 2);
  cr_expect_eq(a->container.volumes[0].kind, VOLUME_FILES);
  cr_expect_str_eq(a->container.volumes[0].source + strlen(folder), "/./x y");
  cr_expect_str_eq(a->container.volumes[0].target, "/etc/x");
  cr_expect_str_eq(a->container.volumes[0].host, "a2");
  cr_expect_str_eq(a->container.volumes[1].target, "/data");
  cr_expect_eq(b->container.volumes[0].kind, VOLUME_MEMORY);
  cr_expect_eq(system->tasks[0].container.volume_count, 1);
  for (size_t node = 0; node <= 4; node++) /* The last is the spare. */
    cr_expect_eq(system_port(system, 4, node), ((int[]){80, 80, 1, 2, 80})[node]);
  struct words names = system_hostnames(system, 4, 0);
  cr_expect(names.count == 2 && strcmp(names.items[1], "db") == 0);
  cr_expect_eq(system_hostnames(system, 4, 4).count, 0);
  cr_expect(!system_setup_runs(system, &system->tasks[0]) && system_setup_runs(system, &system->tasks[1]));
  cr_expect(system_lists_nodes(system));
  words_free(&names);
  system_free(system);
}

Test(images, refuses_with_the_line_and_the_key) {
  static const char *const cases[][2] = {
      {"image a\nimage b", ":2: duplicate key image"},
      {"image $(ls)", ":1: image must be"},
      {"start a\nvolume /data", ":2: volume applies only"},
      {"image a\nvolume data", ":2: volume takes"},
      {"image a\nvolume /a /b", ":2: volume takes"},
      {"image a\nvolume $DATA:/b", ":2: volume takes"},
      {"image a\nvolume conf/a:/b", ":2: volume takes"},
      {"image a\nvolume /", ":2: volume takes"},
      {"image a\nvolume /a on n4", ":2: volume is on n4"},
      {"start a\nuser redis", ":2: user must be root or unprivileged"},
      {"image a\nnodes 3\nhostnames a b", ":3: hostnames needs one word for each"},
      {"image a\nhostnames a b c d e f g h i j", ":2: a cluster has at most"},
      {"image a\nhostnames a, b", ":2: hostnames must be"},
      {"image a\nport 65536", ":2: port must be"},
      {"image a\nport 1 2", ":2: port needs one number"},
      {"image a\nclock shim", ":2: the shim"},
      {"image a\ntask t", ":2: a task must follow a role"},
      {"role r\nstart a\ntask t", ":3: the task t has no image"},
      {"image a\nrole r\ntask t\nnodes 2", ":4: a task has no nodes"},
      {"image a\nrole r\nafter x", ":3: after names 'x'"},
      {"image a\nrole r\nafter t\ntask t\nafter r", ":3: after makes r wait for itself"},
      {"image a\nrole r\ntask t\nafter t", ":4: after makes t wait for itself"},
      {"external yes\nimage a", ":1: Assay does not start an external system"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    cr_assert_null(parse(cases[i][0]), "%s", cases[i][0]);
    cr_expect(strstr(error.message, cases[i][1]), "%s: %s", cases[i][0], error.message);
  }
}

Test(images, a_command_continues_with_the_name_of_a_key_only_after_a_backslash) {
  cr_assert_null(parse("start exec server\n  port 1"));
  cr_expect(strstr(error.message, "end line 1 with a space and \\ to continue it"), "%s", error.message);
  struct system_description *system =
      parse("role a\nstart exec server \\\n  port 1 \\\n  image x \\\n  volume y\n  user bob\n"
            "role b\nstart b\nuser unprivileged");
  cr_assert(system, "%s", error.message);
  cr_expect_str_eq(system->roles[0].start, "exec server port 1 image x volume y user bob");
  cr_expect(system->unprivileged);
  cr_expect_eq(system_container_line(system), 0);
  system_free(system);
}

Test(images, notices_a_container_engine) {
  static const char *const engines[] = {"docker run a",
                                        "exec sudo podman --remote run a",
                                        "/usr/bin/docker container run a",
                                        "${DOCKER:-docker} run a",
                                        "docker compose -f a up n1",
                                        "sh engine.sh"},
                           *const others[] = {"./mydocker run", "server --docker run", "sh comment.sh",
                                              "a # docker run b"};
  write_file("engine.sh", "set -e\nexec docker run \\\n  a\n");
  write_file("comment.sh", "# Unlike docker run a\nexec server\n");
  for (size_t i = 0; i < ARRAY_SIZE(engines) + ARRAY_SIZE(others); i++) {
    char text[100];
    const bool is_engine = i < ARRAY_SIZE(engines);
    snprintf(text, sizeof text, "action a docker start b\nstart %s",
             is_engine ? engines[i] : others[i - ARRAY_SIZE(engines)]);
    struct system_description *system = parse(text);
    cr_assert(system, "%s", error.message);
    cr_expect_eq(system->engine_line, is_engine ? 2 : 0, "%s", text);
    system_free(system);
  }
}
