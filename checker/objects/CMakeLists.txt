target_sources(assay-check PRIVATE
  atoms.c check_calls.c decision.c initial.c initial_guess.c objects.c order.c reduce.c state.c
  reading/caveats.c reading/unseen.c reading/doubts.c reading/result_doubts.c reading/results.c reading/tokens.c
  explain/clash.c explain/confirm.c explain/culprit.c explain/explain.c explain/front.c explain/lock.c explain/mutex.c explain/queue.c explain/set.c
  explain/split.c explain/subset.c explain/text.c explain/tokens.c explain/value.c explain/values.c explain/version.c explain/window.c
  explain/words.c
  etcd/etcd.c etcd/facts.c naming/cells.c naming/items.c naming/lock.c naming/naming.c naming/text.c
  naming/entries.c posix/cache.c posix/decode.c posix/posix.c posix/trace.c
  models/at_least_once_queue.c models/key_value.c models/lock.c models/queue.c models/register.c models/set.c models/stack.c models/takers.c
  models/counter.c forecast.c program.c program_protocol.c models/stored_value.c models/versioned_key_value.c models/unordered_queue.c models/versioned_register.c)
target_sources(assay-check PRIVATE
  registers/accesses.c registers/failures.c registers/graph.c registers/moves.c registers/pieces.c registers/position.c
  registers/search.c registers/supply.c registers/versions.c registers/zones.c
  invariants/banks.c invariants/counters.c invariants/finals.c invariants/ids.c invariants/invariants.c
  invariants/reachable.c invariants/report.c invariants/sets.c
  sessions/chains.c sessions/explain.c sessions/search.c sessions/sessions.c sessions/shrink.c sessions/steps.c)

assay_test(checker-models test/models_test.c test/small_calls.c LINK assay-check)
assay_test(checker-explain_calls test/explain_test.c test/small_calls.c LINK assay-check)
assay_test(checker-decision test/decision_test.c LINK assay-check THREADS)
assay_test(checker-members test/members_test.c test/small_calls.c LINK assay-check)
assay_test(checker-unobserved test/unobserved_test.c LINK assay-check)
assay_test(checker-drain test/drain_test.c LINK assay-check)
assay_test(checker-at_least_once test/at_least_once_test.c LINK assay-check-bench)
assay_test(checker-examples test/examples_test.c LINK assay-check APART recorded)
assay_suite_test(checker-recorded checker-examples recorded)
assay_test(checker-meaning test/meaning_test.c LINK assay-check)
assay_test(checker-recognise test/recognise_test.c LINK assay-check)
assay_test(checker-versioned_register test/versioned_register_test.c LINK assay-check)
assay_test(checker-numbers test/numbers_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-tokens test/tokens_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-consistency test/consistency_test.c test/oracle.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-s3 test/s3_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-posix test/posix_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-name_cache test/name_cache_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-program test/program_test.c test/oracle.c LINK assay-check-bench PkgConfig::jansson)
assay_test(checker-etcd test/etcd_test.c test/oracle.c LINK assay-check-bench)
assay_test(checker-etcd_by_key test/etcd_by_key_test.c LINK assay-check)
assay_test(checker-invariants invariants/test/oracle_test.c invariants/test/recorded_test.c LINK assay-check)
add_subdirectory(collections)
