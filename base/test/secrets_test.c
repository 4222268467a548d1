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
  secrets_add_labelled(&own, text_of(text), source);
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
