/* fields.h: lists the members of a JSON object with their roles in an operation, and renames them. */
#ifndef ASSAY_HISTORIES_DIALECT_FIELDS_H
#define ASSAY_HISTORIES_DIALECT_FIELDS_H

#include "histories/histories.h"

/* docs/reference/other-recorders.md defines the roles. */
enum field_role {
  FIELD_OTHER,
  FIELD_PROCESS,
  FIELD_TYPE,
  FIELD_F,
  FIELD_KEY,
  FIELD_VALUE,
  FIELD_ERROR,
  FIELD_TIME,
  FIELD_NODE,
  FIELD_RESULT, /* This role and the later ones have no member of their own in Assay's lines. */
  FIELD_EXPECTED,
  FIELD_SUCCESS,
  FIELD_FOUND,
  FIELD_VERSION,
  FIELD_UNKNOWN,
  FIELD_CALL,
  FIELD_RETURN,
  FIELD_DURATION,
  FIELD_IGNORED,
  FIELD_ROLES
};

const char *field_role_name(enum field_role role);
/* Returns the role with exactly this name, or FIELD_OTHER. */
enum field_role field_role_named(struct text name);
/* Returns the role that recorders commonly give a member with this path, or FIELD_OTHER. FIELD_IGNORED stands
 * for circumstances, such as a host. */
enum field_role field_role_guessed(struct text path);

/* These return true if a member that was not given that role may have it, as "host" and "session" may. */
bool field_may_name_node(struct text path);
bool field_may_name_process(struct text path);

/* What the path of a member suggests. It is worked out once for each path. */
struct field_name {
  enum field_role own_role : 8, guessed_role : 8; /* In Assay's lines, and by field_role_guessed() */
  enum time_unit unit : 8;
  bool is_of_input : 1, is_of_output : 1; /* Inside a request, as "Input.Key" is, or inside a response */
  bool is_message : 1;                    /* A request or a response itself */
  bool is_argument : 1;                   /* It cannot be a result, unlike "value". */
  bool may_name_node : 1, marks_final : 1;
  bool is_key : 1; /* Its last part is "key". */
};

struct field {
  struct text path; /* The names from the outermost object on, joined by dots; still escaped as in JSON */
  struct text json;
  enum field_role role;
  struct field_name name;
  bool is_renamed; /* True if the user assigned the role */
};

struct known_path {
  struct text path;
  struct field_name name;
  uint32_t outer, next; /* The numbers of the path around it, and of the one that last followed it; or 0 */
};

/* A zeroed struct is empty. It can be reused for many objects. */
struct fields {
  struct field *all;
  size_t count, capacity;
  struct history *paths;    /* Owns the paths */
  struct known_path *known; /* By the number of the path. Entry 0 stands for the start of an object. */
  size_t known_count, known_capacity;
  uint32_t last; /* The number of the last path */
};

enum field_naming {
  NAMES_OF_LINES,  /* Only the names of Assay's lines have a role. */
  NAMES_OF_RECORDS /* Roles are guessed, and the objects of the request and the response are opened. */
};

/* Lists the members of `object`, which must be followed by a sentinel (jscan.h). A nested object is replaced
 * by its members if `renames` has one of them. Returns false if `object` is not a valid JSON object. */
bool fields_read(struct fields *fields, struct text object, const struct name_map *renames,
                 enum field_naming naming);
/* Returns the member with a role, or NULL. Renamed members take precedence, and then those that are not null.
 */
const struct field *fields_find(const struct fields *fields, enum field_role role);
struct text fields_get(const struct fields *fields, enum field_role role); /* Its value, or an absent text */
void fields_free(struct fields *fields);

/* Appends `,"name":json`, or nothing if `json` is absent. */
void member_append(struct bytes *out, struct text name, struct text json);
/* Appends the member "key". Several members with that role form one key together. */
void member_append_key(struct bytes *out, const struct fields *fields);
/* Appends the member "value" of an invocation. For a cas, it includes `expected` unless that is absent. */
void member_append_argument(struct bytes *out, enum known_function function, struct text expected,
                            struct text value);
/* Returns the result of an operation, given the values of the roles "result", "success" and "found". */
struct text result_of_members(enum known_function function, struct text result, struct text success,
                              struct text found);
/* Appends a result as the "value" of a completion. `version` may be absent, and is combined as in the model
 * versioned-key-value. */
void member_append_result(struct bytes *out, enum known_function function, struct text result,
                          struct text version);
/* Returns our name for the function `json`, without quotes. */
struct text function_renamed(const struct dialect *dialect, struct text json);

/* Appends an invocation or completion with our names. Returns false if its function is ignored. */
bool fields_write_line(const struct fields *fields, const struct dialect *dialect, struct bytes *out);

#endif
