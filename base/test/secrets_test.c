#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/secrets/secrets.h"

static struct secrets secrets = {.salt = 0x9e3779b97f4a7c15};

static void end(void) {
  secrets_free(&secrets);
}

TestSuite(secrets, .fini = end);

/* Exactly the parts of `marked` between tildes must be masked. A script teaches its own secrets first. */
static void expect(const char *marked, enum mask_scope scope, enum secret_source source) {
  char text[300] = "", wanted[300] = "";
  bool is_secret = false;
  for (size_t size = 0; *marked; marked++) {
    is_secret ^= *marked == '~';
    if (*marked != '~') {
      text[size] = *marked;
      wanted[size++] = *(is_secret ? SECRET_MASK : marked);
    }
  }
  struct secrets own = {.salt = secrets.salt};
  if (source != IN_LOG)
    secrets_add_recognised(&own, text_of(text), source);
  secrets_mask(source == IN_LOG ? &secrets : &own, text, strlen(text), scope);
  cr_expect_str_eq(text, wanted, "got %s, not %s", text, wanted);
  secrets_free(&own);
}

Test(secrets, a_log_loses_labelled_values_and_keeps_its_prose) {
  static const char *const lines[] = {"user=a password=~swordfish~ host=b",
                                      "password= user=alice",
                                      "db://app:~p@ss~@db:5432/a",
                                      "{\"password\":\"~a b c~\",\"token\":123456789012345}",
                                      "{\"msg\":\"password=\\\"~a1b2c3~\\\"\"}",
                                      "\"password=\\nnext-line\"",
                                      "Authorization: Bearer ~abc.def.123456~",
                                      "bad token: signature_mismatch",
                                      "cannot read secret: Permission denied",
                                      "password authentication failed",
                                      "stale token=17",
                                      "?password=~a1b2~&user=b",
                                      "mydb --password ~swordfish~ -v",
                                      "ALTER ROLE a PASSWORD '~a1b2c3d4~'",
                                      "-----BEGIN PRIVATE KEY-----\n~MIIE~\n-----END PRIVATE KEY-----"};
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
    expect(lines[i], MASK_LOG, IN_LOG);
}

Test(secrets, a_file_loses_its_literals_and_keeps_its_code) {
  static const char *const configurations[] = {"password: ~p@s$;w0rd~\r\n",
                                               "password = ~server~\nrun server.py -a ~server~",
                                               "export API_TOKEN='~a1b2c3d4~'",
                                               "requirepass ~foobared~",
                                               "<password>~a1b2c3~</password>",
                                               "${DB_PASSWORD:-~a1b2c3~}",
                                               "PASSWORD=$OTHER SECRET=$(cat file) ${MY_SECRET:?missing}",
                                               "cat password 2>/dev/null",
                                               "psql --no-password my_base",
                                               "password: postgres",
                                               "secret: /etc/my.secret",
                                               "--cluster-token assay-$RUN",
                                               "# the password comes later",
                                               "# the --password option is",
                                               "S3_SECRET_KEY=assay-test",
                                               "X-Api-Key: ~a1b2c3~",
                                               "bypass=a1b2c3",
                                               "requirepass ~Zq$Hx7~",
                                               "a_password: '~Z{b}$Hx(a)~'",
                                               "password: ~a1 horse b2~ # old",
                                               "# <<password>  Remove this",
                                               "# password: empty",
                                               "password=~app_test~ run app_test.conf",
                                               "sql \"USER a IDENTIFIED BY '~a1b2c3~'\"",
                                               "password=read_it(1)"},
                           *const programs[] = {"connect(password=my_password, token=self.next_token)",
                                                "PASSWORD = \"~a1b2c3~\"; auth(\"~a1b2c3~\")",
                                                "connect('host=a password=~a1b2c3~')",
                                                "input('password: ') + 'more'",
                                                "{'password': 'ASSAY_SECRET'}",
                                                "os.environ.get('A_PASSWORD', '~a1b2c3~')",
                                                "A_PASSWORD: str = b'~a1b2c3~'",
                                                "keys = ('password', 'user_name')",
                                                "raise E('bad password: retry')"};
  for (size_t i = 0; i < ARRAY_SIZE(configurations); i++)
    expect(configurations[i], MASK_SCRIPT, IN_CONFIGURATION);
  for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
    expect(programs[i], MASK_SCRIPT, IN_CODE);
}

/* Each is tried in a script and in a log. */
static const char *const commands[] = {
    "setup : redis-cli -h $HOST -a ~Zq7vTk29xLmP~ ping",
    "+ /usr/bin/valkey-cli -p 6379 -a '~sun flower~' ping",
    "\"$REDIS_CLI\" -a \"~sunflower~\"; echo done",
    "up=$(redis-cli \\\n  -a ~123456~)",
    "redis-cli -u redis://app:~a1b2c3~@n1 -a ~d4e5f6~",
    "redis-cli auth app ~sunflower~",
    "sh -c 'mysql -uroot -P3306 -p~hunter2~ -e \"select 1\"'",
    "${MYSQL} -e 'select 1; select 2' -p'~sunflower~' base",
    "mongosh --port 27017 -u app -p ~sunflower~",
    "sshpass -p ~sunflower~ ssh -p 2222 n1 mkdir -p logs_dir",
    "curl -d '{\"a\":1,\"b\":2}' -sSu app:~sun:flower~ http://n1:80/",
    "etcdctl --user=root:~sunflower~ get key",
    "docker login -u app -p ~sunflower~ registry",
    "ldapsearch -D cn=admin -w ~sunflower~",
    "rabbitmqctl -n n1 add_user app ~sunflower~",
    "mc alias set local http://n1:9000 minio ~sunflower~",
    "zkCli.sh addauth digest app:~sunflower~",
    "htpasswd -cb users.txt alice ~sunflower~ >/dev/null",
    "openssl rsa -passin pass:~sunflower~ -in a.pem",
    "keytool -storepass ~sunflower~ -list",
    "[\"redis-cli\", \"-h\", host, \"-a\", \"~sunflower~\"]",
    "Command '['mysql', '-p~sunflower~']' returned 1",
    "{\"msg\":\"exec [\\\"curl\\\",\\\"-u\\\",\\\"app:~sunflower~\\\"]\"}",
    "{\"cmd\":\"redis-cli -a ~sunflower~\",\"code\":123456}",
    "[redis-cli, -a, ~sunflower~]",
    "['mydb', '--password', '~sunflower~']",
    "test:\n  - redis-cli\n  - -a\n  - ~sunflower~\n",
    "AUTH ~sunflower~",
    "AUTH ~hunter2~ failed",
    "HELLO 3 AUTH default ~sunflower~",
    "[0 lua] \"auth\" \"alice\" \"~Zq7vTk29xLmP~\"",
    "*2\r\n$4\r\nAUTH\r\n$9\r\n~sunflower~\r\n",
    "\"CONFIG\" \"SET\" \"requirepass\" \"~sunflower~\"",
    "ACL SETUSER alice on >~sunflower~ +@all",
    "redis-server --user ops on '>~Zq7vTk29xLmP~' +@all",
    "migrate n2 6379 key 0 100 auth2 app ~Zq7vTk29xLmP~",
    "+ REDISCLI_AUTH=~Zq7vTk29xLmP~ redis-cli ping",
    "create user a identified with sha2 by '~sunflower~';",
    "ALTER ROLE a WITH PASSWORD '~sunflower~';",
    "SET PASSWORD = PASSWORD('~sunflower~')",
    "password: ~sunflower~",
    "mydb-cli -a ~Zq7vTk29xLmP~ -p~k3j9x0q2m7zp~ -u app:~S3cr3t!Pw9~",
    "login admin:~Zq7vTk29xLmP~, or app:~sunflower~@tcp(n1:3306)/base",
    /* These have no secret. */
    "AUTH SCRAM-SHA-256",
    "trace:Zq7vTk29xLmP user:alice image:v1@sha256:9f86d081884c7d65",
    "mkdir -p Zq7vTk29xLmP; cp -a source target",
    "redis-cli -p 6379 get value; ls -a folder",
    "mysql -P3306 -p base_name",
    "psql -p 5432 -a base_name",
    "mongosh -p $PASSWORD; mysql -p\"${PASSWORD}\"; curl -u \"app:$(cat file)\"",
    "docker run --name mongo -p 27017:27017 -u 1000:1000 image",
    "docker exec mongo mkdir -p data_dir",
    "find /var/lib/mysql -print",
    "curl -u alice http://n1:8080/",
    "AUTH failed",
    "AUTH failed: invalid username-password pair",
    "ERR AUTH <password> called without any",
    "sent AUTH command to node-one",
    "AUTH takes longer than usual",
    "auth method scram-sha-256",
    "{\"f\":\"AUTH\",\"value\":123456}",
    "[\"redis-cli\", \"-a\", 123456]",
    "the node is identified by hostname",
    "tool -a 9f86d081884c7d65 -p 123e4567-e89b-12d3-a456-426614174000 -w /tmp/Zq7vTk29xLmP",
    "tool -a Node1Data -p MyProject2024 -w web-7d9f8b6c5d-x2k4q -P 01ARZ3NDEKTSV4RRFFQ69G5FAV",
    "request Zq7vTk29xLmP done",
};

Test(secrets, a_command_loses_its_password_and_keeps_the_rest) {
  for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
    expect(commands[i], MASK_SCRIPT, IN_CONFIGURATION);
    expect(commands[i], MASK_LOG, IN_LOG);
  }
  expect("run(['redis-cli',\n '-h', f'{host}', '-a', '~sunflower~'])", MASK_SCRIPT, IN_CODE);
  expect("run(['redis-cli', '-a', my_word]); run(f'mysql -p{my_word}')", MASK_SCRIPT, IN_CODE);
  expect("# give redis-cli -a before the command", MASK_SCRIPT, IN_CONFIGURATION);
  expect("ran redis-cli -a ~p&ss;w0rd~ && exit", MASK_LOG, IN_LOG);
  expect("password: ~sunflower~ user: app", MASK_LOG, IN_LOG);
  expect("bad password: expired\nweak password: needs digits", MASK_LOG, IN_LOG);
}

/* A chunk or an excerpt can end anywhere. The sanitizers notice a read beyond it. */
Test(secrets, every_part_of_a_command_keeps_its_quotes_and_escapes) {
  for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
    for (size_t from = 0; commands[i][from]; from++)
      for (size_t size = 1; commands[i][from + size - 1]; size++) {
        const char *part = commands[i] + from;
        char *copy = memcpy(xmalloc(size), part, size);
        secrets_mask(&secrets, copy, size, MASK_LOG);
        for (size_t at = 0; at < size; at++)
          if (copy[at] != part[at])
            cr_assert(!strchr("\"\\\n", part[at]), "%.*s", (int)size, copy);
        free(copy);
      }
}

Test(secrets, a_logged_word_is_masked_in_sentences_but_is_no_key_or_code) {
  secrets_add_logged(&secrets, text_of("password: sunflower\nmysql -p123456\npassword=hidden"), IN_LOG);
  expect("~sunflower~ ~123456~ hidden", MASK_LOG, IN_LOG);
  expect("login ~sunflower~; sleep 123456; . sunflower.sh", MASK_SCRIPT, IN_LOG);
  expect("{\"sunflower\": 123456, \"f\": \"sunflower\", \"error\": \"bad ~sunflower~\"} {:f :sunflower }",
         MASK_DATA | MASK_SENTENCES, IN_LOG);
}

Test(secrets, a_secret_that_begins_like_an_escape_leaves_it_valid) {
  secrets_add_logged(&secrets, text_of("AUTH nightly1\nAUTH 00e9a1b2"), IN_LOG);
  expect("\\n~ightly1~ \\\\~nightly1~ \\u00e9~a1b2~", MASK_DATA, IN_LOG);
}

Test(secrets, a_secret_is_masked_as_a_page_spells_it) {
  secrets_add_variable(&secrets, text_of("DB_PASSWORD"), text_of("k7<p&w\"z9"));
  expect("<p>~k7&lt;p&amp;w&quot;z9~</p>", MASK_DATA, IN_LOG);
}

Test(secrets, a_stack_trace_does_not_mask_the_code_that_it_quotes) {
  static const char code[] = "connect(password=os.environ['A'], passwd=self.word, secret=read_it(1))";
  secrets_add_logged(&secrets, text_of(code), IN_LOG);
  expect(code, MASK_SCRIPT, IN_LOG);
}

Test(secrets, a_flood_of_tokens_leaves_room_for_a_password) {
  for (int i = 0; i < 5000; i++) {
    char line[40];
    snprintf(line, sizeof line, "token=session%08d", i);
    secrets_add_logged(&secrets, text_of(line), IN_LOG);
  }
  secrets_add_logged(&secrets, text_of("AUTH hunter2"), IN_LOG);
  cr_expect(secrets.is_full);
  expect("~hunter2~ ~session00000007~ session00004999 token=~session00004999~", MASK_LOG, IN_LOG);
}

Test(secrets, a_weak_password_changes_no_response) {
  static const char *const variables[][2] = {{"PGPASSWORD", "mismatch"},  {"A_PASS", "123456"},
                                             {"A_TOKEN", "not-found"},    {"TOKEN_MODE", "read-only"},
                                             {"FENCING_TOKEN", "strict"}, {"B_TOKEN", "swordfish"},
                                             {"A_KEY", "a\"b&c/d1\n"}};
  for (size_t i = 0; i < ARRAY_SIZE(variables); i++)
    secrets_add_variable(&secrets, text_of(variables[i][0]), text_of(variables[i][1]));
  expect("got ~swordfish~", MASK_LOG, IN_LOG);
  expect("mismatch 123456 not-found ~a\\\"b&c/d1~", MASK_RESPONSE, IN_LOG);
  expect("~mismatch~ ~123456~ 91234567 ~not-found~ read-only strict ~a%22b%26c%2Fd1~ ~YSJiJmMvZD~E=",
         MASK_LOG, IN_LOG);
}

Test(secrets, every_occurrence_is_masked_even_if_they_overlap) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 2000; round++) {
    struct secrets set = {.salt = random_next(&random)};
    char text[60], wanted[sizeof text];
    for (size_t i = 0; i < sizeof text; i++)
      wanted[i] = text[i] = "QZ"[random_below(&random, 2)];
    for (int k = 0; k < 3; k++) {
      const struct text secret = text_make(text + random_below(&random, 50), 8 + random_below(&random, 4));
      secrets_add_variable(&set, text_of("TOKEN"), secret);
      for (size_t i = 0; i + secret.size <= sizeof text; i++)
        if (memcmp(text + i, secret.data, secret.size) == 0)
          memset(wanted + i, 'X', secret.size);
    }
    cr_assert(secrets_mask(&set, text, sizeof text, MASK_DATA));
    cr_assert_arr_eq(text, wanted, sizeof text);
    secrets_free(&set);
  }
}
