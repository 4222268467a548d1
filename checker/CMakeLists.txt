add_library(assay-check STATIC
  check.c certificate.c own_words.c result.c time_doubts.c weaker.c fs/check_file_system.c fs/commit_order.c fs/pool.c
  common/batches.c common/components.c common/intern.c common/names.c common/placement.c common/records.c common/rewrite.c
  fs/model/facts.c fs/model/footprint.c fs/model/model.c fs/model/presence.c fs/model/step.c fs/model/tree.c fs/model/watch.c
  fs/replay/fs.c fs/replay/guesses.c fs/replay/lookahead.c fs/replay/reach.c fs/replay/replay.c fs/replay/conflicts.c
  fs/local/blocks.c fs/local/cells.c fs/local/compile.c fs/local/fail.c fs/local/guess.c fs/local/local.c fs/local/lookup.c fs/local/moves.c fs/local/route.c
  fs/local/restart.c fs/local/succeed.c fs/local/draft.c fs/local/touch.c
  fs/solver/attempts.c fs/solver/closure.c fs/solver/learn.c fs/solver/origins.c fs/solver/sat.c fs/solver/window.c fs/solver/sum.c fs/solver/versions.c
  fs/search/choices.c fs/search/forward_check.c fs/search/memo.c fs/search/revise.c fs/search/search.c fs/search/timely.c fs/search/walk.c
  fs/refute/blame.c fs/refute/explain.c fs/refute/occupant.c fs/refute/projection.c fs/refute/refute.c fs/refute/words.c
  fs/counterexample/classify.c fs/counterexample/core.c fs/counterexample/culprit.c fs/counterexample/lineage.c fs/counterexample/minimise.c fs/counterexample/refusal.c fs/counterexample/roles.c
  fs/counterexample/facet.c fs/counterexample/self_contained.c fs/counterexample/trial.c)
target_link_libraries(assay-check PUBLIC assay-histories Threads::Threads)

# Shared test code: a brute-force checker and a generator of small random histories.
add_library(assay-check-oracle STATIC EXCLUDE_FROM_ALL test/naive.c test/random_history.c)
target_link_libraries(assay-check-oracle PUBLIC assay-verify-core)

# Compares the checker with brute force. For a long run, use `checker-brute --count 1000000 --seed 1`.
add_executable(checker-brute test/brute.c)
target_link_libraries(checker-brute PRIVATE assay-check assay-check-oracle)
set_target_properties(checker-brute PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
assay_script_test(checker-brute COMMAND checker-brute --count 20000)
add_subdirectory(anomaly)
add_subdirectory(logs)
add_subdirectory(objects)
add_subdirectory(transactions)
add_subdirectory(include)
add_subdirectory(verify)

# History generators and a reference search as other checkers use it, for `assay bench checker` and the tests.
add_library(assay-check-bench STATIC bench/confirmed.c bench/server.c bench/simulator.c bench/cases.c bench/classes.c bench/measure.c bench/nested.c
  bench/objects.c bench/reference.c bench/targets.c bench/timed.c)
target_link_libraries(assay-check-bench PUBLIC assay-check assay-verify-core)

assay_test(checker test/checker_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-certificate test/certificate_test.c objects/test/small_calls.c LINK assay-check-bench)
assay_test(checker-receipts test/receipts_test.c LINK assay-check-bench)
assay_test(checker-errors test/errors_test.c LINK assay-check-bench)
assay_test(checker-results test/results_test.c LINK assay-check-bench)
assay_test(checker-shapes test/shapes_test.c LINK assay-check-bench)
assay_test(checker-spelled_times test/spelled_times_test.c LINK assay-check)
assay_test(checker-exported test/exported_test.c LINK assay-check)
assay_test(checker-search test/search_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-local test/local_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-sat fs/solver/test/sat_test.c LINK assay-check)
assay_test(checker-solver fs/solver/test/window_test.c LINK assay-check-bench)
assay_test(checker-reason test/reason_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-batches test/batches_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-commit_order test/commit_order_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-replay test/replay_test.c LINK assay-check-bench assay-check-oracle)
assay_test(checker-pool test/pool_test.c LINK assay-check-bench -Wl,--wrap=clock_gettime THREADS)

# ci/tools/counters builds this program with several compilers and compares its output.
add_executable(checker-counters EXCLUDE_FROM_ALL test/counters.c)
target_link_libraries(checker-counters PRIVATE assay-check-bench)
set_target_properties(checker-counters PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
