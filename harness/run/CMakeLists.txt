target_sources(assay-harness PRIVATE
  settings.c settings_command.c run.c runner_commands.c stacks.c diagnose.c analysis.c evidence.c judge.c statistics.c
  summary.c collect.c client.c losses/extent.c losses/ledger.c losses/lists.c losses/losses.c losses/paths.c ../seeds/series.c
  ../runner/runner.c ../runner/children.c ../runner/listening.c ../runner/marks.c ../runner/recovery.c ../runner/space.c
  ../runner/probing.c ../features/features.c ../features/probe.c ../features/violations.c ../verdict/credentials.c ../verdict/focus.c
  ../situations/situations.c ../situations/faults.c ../situations/load.c ../situations/rows.c ../situations/traffic.c
  ../verdict/verdict.c ../verdict/findings.c ../verdict/history.c ../verdict/result.c ../verdict/requested.c ../verdict/crashes.c ../verdict/strength.c
  ../verdict/effects.c ../verdict/mounts.c ../verdict/files.c ../features/mounts.c ../places/coverage.c ../places/suspects.c
  ../logs/ending.c ../logs/message.c ../logs/errors.c ../verdict/judgement.c ../verdict/members.c ../verdict/reader.c ../verdict/remarks.c)

# `assay sim` uses these too.
target_sources(assay-harness-common PRIVATE ../junit/junit.c ../junit/destination.c ../seeds/range.c)

assay_test(harness-junit ../junit/test/escape_test.c LINK assay-harness-common)
assay_test(harness-log-errors ../logs/test/errors_test.c LINK harness-test)
