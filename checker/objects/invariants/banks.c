/* banks.c: the model bank. Each read must show known accounts whose balances have the same total. Transfers
 * are not replayed, because the test is meant to pass under snapshot isolation. */
#include <stdlib.h>

#include "checker/objects/invariants/invariants.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

enum { READ, TRANSFER };

#define BALANCES_FORMAT                                                                                      \
  "an object such as {\"a\":60,\"b\":40} or a list, with whole numbers of at most 64 bits"

/* What one result shows. The accounts of a list are its positions. */
struct statement {
  total sum;
  uint32_t account_count;
  bool is_malformed;
  struct excerpt unknown, null, negative; /* The first account of each kind in quotes, or "" */
};

struct bank {
  struct invariant_check *check;
  const struct object_calls *part;
  struct hash_table accounts; /* Of uint64_t: see account_of() */
  uint64_t small_accounts;    /* The same as a bit set, for the accounts 0 to 63 */
  bool may_have_more;         /* The accounts that only transfers name have not been added yet */
  bool has_opaque_transfer;
  total expected;
  uint32_t source; /* The call that `expected` is from, or NO_CALL */
};

/* ---- Accounts ---- */

/* JSON turns the account 3 into "3", so an account is its name without quotes: a small number, or a hash. */
static inline uint64_t account_of(const struct jscan_string *name) {
  const struct text raw = name->raw;
  uint64_t number = 0;
  uint32_t digits = 0;
  for (; digits < raw.size && digits < 9 && raw.data[digits] >= '0' && raw.data[digits] <= '9'; digits++)
    number = 10 * number + (uint64_t)(raw.data[digits] - '0');
  if (digits == raw.size && (digits == 1 || (digits > 1 && *raw.data != '0')))
    return number;
  if (!name->escaped)
    return checksum(raw.data, raw.size);
  char *plain = xmalloc(raw.size);
  number = checksum(plain, jscan_unescape(name, plain));
  free(plain);
  return number;
}

static void add_account(struct bank *bank, uint64_t account) {
  if (account < 64)
    bank->small_accounts |= UINT64_C(1) << account;
  else
    hash_table_add(&bank->accounts, sizeof account, account);
}

static void add_accounts_of_transfers(struct bank *bank) {
  const struct object_calls *part = bank->part;
  for (const struct call *call = part->calls; call < part->calls + part->count; call++) {
    if (call->function != TRANSFER)
      continue;
    struct text value = atoms_json(part->atoms, call->input.atom);
    struct jscan json = jscan_make(value.data, value.size);
    struct jscan_string name;
    int named = 0;
    jscan_begin_object(&json);
    while (jscan_next_member(&json, &name) && jscan_skip(&json, &value))
      if (has_word(" from to ", name.raw)) {
        name = (struct jscan_string){.raw = without_quotes(value),
                                     .escaped = memchr(value.data, '\\', value.size)};
        add_account(bank, account_of(&name));
        named++;
      }
    bank->has_opaque_transfer |= named < 2;
  }
  bank->may_have_more = false;
}

/* Some tests delete an empty account, so the first read need not list all. */
static inline bool is_known(struct bank *bank, uint64_t account) {
  for (;; add_accounts_of_transfers(bank)) {
    if (account < 64 ? bank->small_accounts >> account & 1
                     : hash_table_find(&bank->accounts, sizeof account, account) != NULL)
      return true;
    if (!bank->may_have_more)
      return false;
  }
}

/* ---- Reading balances ---- */

/* Also accepts a whole number that a database returned as a decimal, such as 10.0. */
static bool take_balance(struct jscan *json, int64_t *balance) {
  const char *start = json->at;
  if (jscan_signed(json, balance))
    return true;
  struct text number;
  struct bytes plain = {0};
  json->problem = NULL;
  json->at = start;
  if (!jscan_skip(json, &number))
    return false;
  canonical_append(number, &plain);
  bytes_append_u8(&plain, 0);
  struct jscan again = jscan_make((const char *)plain.data, plain.size - 1);
  const bool is_whole = jscan_signed(&again, balance);
  bytes_free(&plain);
  return is_whole;
}

static void note_account(struct excerpt *first, struct text name, uint32_t position) {
  if (first->text[0] == '\0' && name.data)
    *first = excerpt_of(text_make(name.data - 1, name.size + (size_t)2));
  else if (first->text[0] == '\0')
    snprintf(first->text, sizeof first->text, "%u", position);
}

/* With `defines_accounts`, its accounts become known. */
static void read_statement(struct bank *bank, struct value balances, bool defines_accounts,
                           struct statement *statement) {
  const struct text text = atoms_json(bank->part->atoms, balances.atom);
  struct jscan json = jscan_make(text.data, text.size);
  struct jscan_string name = {0};
  const bool is_list = *text.data == '[';
  statement->sum = statement->account_count = 0;
  statement->unknown.text[0] = statement->null.text[0] = statement->negative.text[0] = '\0';
  statement->is_malformed =
      !(is_list ? jscan_begin_array(&json) : jscan_begin_object(&json)) && balances.atom != ATOM_NULL;
  while (!statement->is_malformed &&
         (is_list ? jscan_next_element(&json) : jscan_next_member(&json, &name))) {
    const uint32_t position = statement->account_count++;
    const uint64_t account = is_list ? position : account_of(&name);
    int64_t balance = 0;
    if (defines_accounts)
      add_account(bank, account);
    else if (!is_known(bank, account))
      note_account(&statement->unknown, name.raw, position);
    if (jscan_null(&json))
      note_account(&statement->null, name.raw, position);
    else
      statement->is_malformed = !take_balance(&json, &balance);
    if (balance < 0)
      note_account(&statement->negative, name.raw, position);
    statement->sum += balance;
  }
}

/* Takes the total and the accounts from the initial value, and what that leaves open from the first read that
 * has balances. */
static void find_expectations(struct bank *bank, const uint32_t *reads, uint32_t count) {
  const struct call *calls = bank->part->calls;
  struct statement statement = {0};
  int64_t given;
  bank->source = bank->part->given > 0 ? 0 : NO_CALL;
  if (bank->source == 0 && !atoms_integer(bank->part->atoms, calls[0].input.atom, &given)) {
    read_statement(bank, calls[0].input, true, &statement);
    if (statement.account_count == 0 || statement.is_malformed || statement.null.text[0] != '\0')
      error_set(&bank->check->malformed, ERR_BAD_INPUT,
                "the initial value of a bank must be its total, or " BALANCES_FORMAT);
    bank->expected = statement.sum;
    return;
  }
  bank->may_have_more = true;
  bank->expected = bank->source == 0 ? given : 0;
  for (uint32_t i = 0; i < count; i++) {
    read_statement(bank, calls[reads[i]].output, true, &statement);
    if (statement.account_count == 0 || statement.null.text[0] != '\0')
      continue;
    if (bank->source == NO_CALL) {
      bank->source = reads[i];
      bank->expected = statement.sum;
    }
    return;
  }
}

/* ---- Judging ---- */

static enum anomaly judge(struct bank *bank, uint32_t read, struct statement *statement) {
  const struct call *call = &bank->part->calls[read];
  read_statement(bank, call->output, false, statement);
  if (statement->is_malformed)
    invariants_refuse(bank->check, call,
                      "the \"value\" that a read of a bank returns must be " BALANCES_FORMAT);
  if (statement->null.text[0] != '\0')
    return ANOMALY_MISSING_BALANCE;
  if (statement->sum != bank->expected)
    return ANOMALY_WRONG_TOTAL;
  if (statement->negative.text[0] != '\0' && invariants_level(bank->check) == CONSISTENCY_BALANCES)
    return ANOMALY_NEGATIVE_BALANCE;
  /* This comes last, because a counterexample lacks the transfers that make accounts known. */
  if (statement->unknown.text[0] == '\0')
    return ANOMALY_NONE;
  if (!bank->has_opaque_transfer)
    return ANOMALY_UNKNOWN_ACCOUNT;
  invariants_warn(
      bank->check, WARNING_TOLERATED_READ, call,
      "this read has a new account, which a transfer without \"from\" and \"to\" may have created; "
      "--initial can list the accounts");
  return ANOMALY_NONE;
}

static void explain(struct bank *bank, uint32_t bad, uint32_t good, struct reason *reason) {
  struct statement statement;
  const enum anomaly anomaly = judge(bank, bad, &statement);
  reason_append(reason, "the first bad ");
  reason_name_contradicted(reason, bad);
  if (anomaly == ANOMALY_UNKNOWN_ACCOUNT)
    reason_append(reason, " has the unknown account %s", statement.unknown.text);
  else if (anomaly == ANOMALY_MISSING_BALANCE)
    reason_append(reason, " has no balance for the account %s", statement.null.text);
  else if (anomaly == ANOMALY_NEGATIVE_BALANCE)
    reason_append(reason, " has a negative balance in the account %s", statement.negative.text);
  else
    reason_append(reason, " has a total of %s instead of %s", total_text(statement.sum).text,
                  total_text(bank->expected).text);
  reason_append(reason, " when it completes at index %llu",
                (unsigned long long)reason_operation(reason, bad)->complete_index);
  if (good != NO_CALL) {
    reason_append(reason, "; the last good one before it is ");
    reason_name(reason, good);
  } else if (anomaly == ANOMALY_WRONG_TOTAL && bank->part->given == 0) {
    reason_append(reason, "; the total is from ");
    reason_name(reason, bank->source);
  }
  if (anomaly == ANOMALY_NEGATIVE_BALANCE)
    reason_append(reason, "\nIf the test allows negative balances, pass --consistency totals");
}

struct part_verdict check_bank_reads(struct invariant_check *check, const struct object_calls *part,
                                     struct reason *reason) {
  struct bank bank = {check, part};
  struct statement statement;
  uint32_t completed, *reads = calls_by_completion(part, &completed), count = 0;
  for (uint32_t i = 0; i < completed; i++)
    if (part->calls[reads[i]].function == READ)
      reads[count++] = reads[i];
  find_expectations(&bank, reads, count);
  struct part_verdict found = {count > 0 && bank.source != NO_CALL ? VERDICT_VALID : VERDICT_VACUOUS};
  bool changes = false;
  for (uint32_t i = 0; i < count; i++) {
    const enum anomaly anomaly = judge(&bank, reads[i], &statement);
    changes = changes || !canonical_equal(atoms_json(part->atoms, part->calls[reads[i]].output.atom),
                                          atoms_json(part->atoms, part->calls[reads[0]].output.atom));
    check->counts.wrong_reads += anomaly != ANOMALY_NONE;
    if (anomaly == ANOMALY_NONE || found.verdict == VERDICT_INVALID)
      continue;
    found = (struct part_verdict){VERDICT_INVALID, anomaly};
    if (reason)
      explain(&bank, reads[i], i > 0 ? reads[i - 1] : NO_CALL, reason);
  }
  check->has_changed_balances |= changes;
  if (count > 0 && !check->first_balances)
    check->first_balances = &part->calls[reads[0]];
  check->counts.reads += count;
  check->bank_total = bank.expected;
  check->infers_total |= part->given == 0;
  hash_table_free(&bank.accounts, sizeof(uint64_t));
  free(reads);
  return found;
}

/* No level of a bank searches, so the model has no state. */
const struct object_model bank_model = {
    .entry = &model_table[MODEL_BANK], .contents = CONTENTS_VALUE, .filling = READ};
