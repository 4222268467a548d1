#include "harness/cluster/image/user.h"

#include <grp.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pwd.h>
#include <regex.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "nemesis/nemesis.h"

#define SCRIPT_SIZE_MAX (1 << 20)

/* ---- The choice ---- */

static FILE *open_inside(const struct root *root, const char *path) {
  char *found = root_find(root, path);
  FILE *file = found ? fopen(found, "re") : NULL;
  free(found);
  return file;
}

/* Returns the number, or -1 for a name. */
static long number_of(const char *word) {
  char *end;
  const long number = strtol(word, &end, 10);
  return *end == '\0' && end > word && number < INT_MAX ? number : -1;
}

static bool find_user(const struct root *root, const char *name, struct image_user *user) {
  const long number = strcmp(name, "root") == 0 ? 0 : strcmp(name, "unprivileged") == 0 ? 1 : number_of(name);
  FILE *file = open_inside(root, "/etc/passwd");
  const struct passwd *entry = NULL;
  while (file && (entry = fgetpwent(file)) && strcmp(entry->pw_name, name) != 0 && entry->pw_uid != number)
    continue;
  *user = (struct image_user){entry ? entry->pw_uid : (uid_t)number, entry ? entry->pw_gid : 0};
  snprintf(user->home, sizeof user->home, "%s", entry ? entry->pw_dir : "/");
  if (file)
    fclose(file);
  return entry || number >= 0;
}

static bool find_group(const struct root *root, const char *name, struct image_user *user) {
  const long number = strcmp(name, "root") == 0 ? 0 : number_of(name);
  FILE *file = open_inside(root, "/etc/group");
  const struct group *entry = NULL;
  while (file && (entry = fgetgrent(file)) && strcmp(entry->gr_name, name) != 0)
    continue;
  user->gid = entry ? entry->gr_gid : (gid_t)number;
  if (file)
    fclose(file);
  return entry || number >= 0;
}

/* Returns true if the file is a script that switches to a user of the image. */
static bool find_switch(const struct root *root, const char *path, struct image_user *user) {
  char *found = root_find(root, path);
  struct bytes script = {0};
  const bool is_script = found && file_read_regular(found, SCRIPT_SIZE_MAX, &script, NULL) == 0 &&
                         text_begins(text_of_bytes(&script), text_of("#!"));
  bytes_append_u8(&script, 0);
  regex_t pattern;
  regmatch_t parts[3];
  regcomp(&pattern, "^[^#]*(gosu|su-exec|--reuid|--userspec)[ =]+[\"']?([[:alnum:]_-]+)",
          REG_EXTENDED | REG_NEWLINE);
  bool switches = false;
  for (char *at = (char *)script.data; is_script && !switches && regexec(&pattern, at, 3, parts, 0) == 0;
       at += parts[0].rm_eo) {
    char *name = strndup(at + parts[2].rm_so, (size_t)(parts[2].rm_eo - parts[2].rm_so));
    switches = find_user(root, name, user) && user->uid != 0;
    if (switches)
      fprintf(stderr, "assay: running as %s, because %s switches to that user\n", name, shown(path));
    free(name);
  }
  regfree(&pattern);
  bytes_free(&script);
  free(found);
  return switches;
}

/* The script may follow an init such as tini, so every word of the entry point is tried. */
static bool find_entry_switch(const struct root *root, const char *search_path, struct image_user *user) {
  const json_t *word;
  size_t i;
  bool switches = false;
  json_array_foreach(json_object_get(root->config, "Entrypoint"), i, word) {
    const char *name = json_string_value(word) ?: "";
    const char *places = *name == '/'        ? "/"
                         : strchr(name, '/') ? document_string(root->config, "WorkingDir", "/")
                                             : search_path;
    for (size_t size; !switches && (size = strcspn(places, ":")) > 0;
         places += size + (places[size] == ':')) {
      struct bytes path = {0};
      bytes_append_format(&path, "%.*s/%s", (int)size, places, name);
      switches = find_switch(root, *name == '/' ? name : (const char *)path.data, user);
      bytes_free(&path);
    }
  }
  return switches;
}

int image_user_find(const struct root *root, const char *search_path, struct image_user *user,
                    struct error *error) {
  const char *given = root->group->container.user,
             *wanted = given ?: document_string(root->config, "User", "");
  char *name = xstrdup(*wanted ? wanted : "root"), *group = strchr(name, ':');
  if (group)
    *group++ = '\0';
  const bool is_known = find_user(root, name, user) && (!group || find_group(root, group, user));
  free(name);
  struct image_user other;
  if (is_known && user->uid == 0 && find_entry_switch(root, search_path, &other))
    *user = other;
  return is_known ? 0
                  : error_set(error, ERR_BAD_INPUT,
                              "the image has no user or group '%s': give numbers in the key 'user'",
                              shortened(wanted, 60));
}

/* ---- The switch ---- */

/* Entry points call chown and gosu with ids that the namespace lacks. */
static bool ignore_owners(void) {
#if defined(__x86_64__)
  static const unsigned architecture = AUDIT_ARCH_X86_64,
                        calls[] = {SYS_setgroups, SYS_fchown, SYS_fchownat, SYS_chown, SYS_lchown};
#else
  static const unsigned architecture = AUDIT_ARCH_AARCH64,
                        calls[] = {SYS_setgroups, SYS_fchown, SYS_fchownat};
#endif
  enum { CALLS = ARRAY_SIZE(calls) };
  struct sock_filter rules[CALLS + 5] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, architecture, 0, CALLS + 1),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      [CALLS + 3] = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | 0)};
  for (unsigned i = 0; i < CALLS; i++)
    rules[3 + i] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, calls[i], (uint8_t)(CALLS - i), 0);
  return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                 &(struct sock_fprog){ARRAY_SIZE(rules), rules}) == 0;
}

int image_user_become(const struct image_user *user, struct error *error) {
  const uid_t uid = geteuid();
  const gid_t gid = getegid();
  /* As in Docker, any user may listen on a low port. Without this, only such a server fails. */
  file_write_setting("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
  if (unshare(CLONE_NEWUSER) != 0 || sandbox_map_user(user->uid, user->gid, uid, gid) != 0)
    return error_set_errno(error, ERR_UNSUPPORTED,
                           "cannot create a user namespace, which an image needs even for root");
  if (!ignore_owners())
    fprintf(stderr, "assay: chown and gosu may fail, because seccomp does not work here: %s\n",
            strerror(errno));
  return 0;
}
