# The assets embedded in a report: styles, markup, the system's dygraphs, and the scripts concatenated in dependency order.
foreach(asset page.css search.css explorer.css explorer.html credit.html)
  string(MAKE_C_IDENTIFIER report_${asset} symbol)
  assay_embed(report/${asset} ${symbol} assets)
endforeach()
find_file(DYGRAPHS_SCRIPT dygraph.min.js PATHS /usr/share/javascript/dygraphs)
if(NOT DYGRAPHS_SCRIPT)
  message(FATAL_ERROR "libjs-dygraphs is missing: run ci/setup")
endif()
function(assay_embed_scripts symbol)
  set(joined "")
  foreach(file ${ARGN})
    file(READ ${file} script)
    string(REGEX REPLACE "//# sourceMappingURL=[^\n]*" "" script "${script}") # A browser would try to fetch the source map.
    string(APPEND joined "${script}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  endforeach()
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.new "${joined}")
  file(COPY_FILE ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.new ${CMAKE_CURRENT_BINARY_DIR}/${symbol} ONLY_IF_DIFFERENT)
  assay_embed(${CMAKE_CURRENT_BINARY_DIR}/${symbol} ${symbol} assets)
  set(assets ${assets} PARENT_SCOPE)
endfunction()
set(scripts words operations lanes view paint gestures details overview scene processes plots listing main)
list(TRANSFORM scripts REPLACE ".+" "report/script/\\0.js")
assay_embed_scripts(report_library_js ${DYGRAPHS_SCRIPT})
assay_embed_scripts(report_script_js ${scripts})
assay_embed(report/serve/serve.css serve_serve_css assets)
assay_embed(report/serve/serve.js serve_serve_js assets)

# The code that `assay sim` shares with the other commands.
add_library(assay-harness-common STATIC common/document.c common/help_texts.c common/junit/destination.c common/junit/junit.c
  common/live.c common/seed_range.c common/stops.c common/table.c common/terminal.c settings/bugs.c settings/journal_flags.c)
target_link_libraries(assay-harness-common PUBLIC assay-version assay-formats assay-histories assay-master-bugs assay-master-fence-names assay-base
  PkgConfig::jansson m)

add_library(assay-harness STATIC ${assets})
function(harness_sources folder)
  list(TRANSFORM ARGN PREPEND ${folder}/)
  target_sources(assay-harness PRIVATE ${ARGN})
endfunction()
# The folders are in the order of their layers (docs/internals/architecture.md).
harness_sources(common crowd.c dispatch.c html.c program.c secure.c words.c)
harness_sources(settings asked.c bugs_master.c cluster.c jobs.c mounts.c probe.c settings.c settings_command.c strict.c target.c vagrant.c)
harness_sources(store excerpt.c find.c holds.c origin.c parts.c recorded_schedule.c recover.c result.c schedule_rounds.c
  searches.c store.c system_copy.c whole.c)
harness_sources(store/logs assertions.c dated.c ending.c errors.c excerpts.c message.c panics.c reading.c)
harness_sources(store/privacy masking.c place.c private.c)
harness_sources(store/timeline groups.c leaderships.c timeline.c)
harness_sources(check check_flags.c checked.c explanation.c explanation_events.c explanation_text.c focus.c follow.c keys.c
  lenient_model.c model_process.c outcomes.c recheck.c rules.c run_model.c user_program.c split_brain.c)
harness_sources(check/losses extent.c gaps.c ledger.c lists.c losses.c marked.c part.c paths.c)
harness_sources(judge assertions.c bounds.c class.c errors.c evidence.c kinds.c recurrence.c statistics.c)
harness_sources(judge/divergence differences.c divergence.c text.c touches.c)
harness_sources(judge/features features.c mounts.c violations.c)
harness_sources(judge/places coverage.c suspects.c)
harness_sources(judge/situations admin.c asserted.c chosen.c faults.c load.c recorded.c rows.c situations.c traffic.c)
harness_sources(judge/verdict assertions.c client_exits.c disk_limits.c crashes.c credentials.c effects.c fast_time.c files.c findings.c
  history.c images.c judgement.c locks.c members.c mounts.c reader.c remarks.c requested.c result.c strength.c upgrade.c verdict.c)
harness_sources(report elements.c findings.c history_page.c page.c repeat.c report.c rounds.c summary.c)
harness_sources(report/search coverage.c findings.c gaps.c history.c limits.c links.c occurrences.c page.c row.c words.c)
harness_sources(report/logs events.c merged.c moments.c section.c selection.c)
harness_sources(report/history aliases.c blocks.c circumstances.c counterexample.c cycle.c explorer.c lifelines.c order.c split.c)
harness_sources(report/pack pack.c pack_list.c pack_readme.c pack_report.c)
harness_sources(report/serve catalogue.c download.c http_library.c layout.c lines_page.c list_page.c masked.c other_pages.c
  progress.c query.c rows.c run_page.c search_page.c serve.c site.c)
harness_sources(cluster disk_watch.c owner.c processes.c state.c version.c)
harness_sources(cluster/stacks nodes.c runtimes.c threads.c)
harness_sources(cluster/described claims.c digests.c dumps.c supervisor.c transfer.c)
harness_sources(cluster/image enter.c root.c user.c)
harness_sources(cluster/nemesis agent.c availability.c by_hand.c control.c nemesis.c survey.c)
harness_sources(cluster/reference members.c members_record.c observer.c workers.c zookeeper.c)
harness_sources(run analysis.c client.c collect.c diagnose.c fault_commands.c guard.c run.c)
harness_sources(run/runner children.c commands.c crowded.c events.c hangs.c hold.c inspector.c marks.c overtime.c probing.c
  recovery_limit.c recovering.c recovery.c rejoin.c runner.c service.c space.c watch.c work.c)
harness_sources(campaign rerun.c series.c)
harness_sources(campaign/jobs capacity.c folder.c jobs.c overload.c)
harness_sources(campaign/replay confirm.c fault_search.c recipe.c replay.c shrink_schedule.c tries.c violation_time.c)
harness_sources(campaign/search/rounds combinations.c coverage.c plans.c runs.c space.c)
harness_sources(campaign/search control.c earlier.c episodes.c findings.c gaps.c identity.c known.c merge.c pacing.c pool.c
  episode_faults.c fast_runs.c report.c rarities.c rotation.c runs.c search.c speeds.c strategy.c summary.c turns.c variations.c
  violations.c)
harness_sources(master masters.c)
harness_sources(master/admin admin.c backup.c journal.c mount.c report.c)
harness_sources(master/bench bench.c cases.c checker.c histogram.c load.c machine.c master.c report.c scale.c schedule.c work.c)
harness_sources(master/bench/peers assay.c etcd.c peer.c wire.c zookeeper.c)
harness_sources(master/bugs command.c)
harness_sources(master/cluster cluster.c status.c)
harness_sources(master/compare compare.c gaps.c)
harness_sources(master/data client.c files.c)
harness_sources(master/fs batch.c data.c explain.c fs.c get.c ls.c persist.c put.c)
harness_sources(cli anomalies.c check.c compress.c doctor.c enter.c explain.c export.c judge.c list.c logs.c mask.c merge.c
  prune.c replay.c report.c run.c run_flags.c shrink.c values.c)
harness_sources(cli/system new.c system.c try.c try_calls.c try_chosen.c try_files.c)
harness_sources(cli/system/compose compose.c mounts.c project.c script.c)
if(ASSAY_BUGS)
  harness_sources(master/bugs findings.c processes.c reason.c simulator.c)
endif()
target_link_libraries(assay-harness PUBLIC
  assay-version
  assay-harness-common assay-nemesis assay-workloads assay-system-clients assay-check assay-check-bench assay-histories assay-master-client
  assay-base
  PkgConfig::libuv PkgConfig::jansson PkgConfig::openssl PkgConfig::zlib m)

target_include_directories(assay-harness PRIVATE ${libmicrohttpd_INCLUDE_DIRS}) # report/serve/http_library.c loads it.
target_link_libraries(assay-harness PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
if(ASSAY_HAS_MASTER)
  add_subdirectory(master/sim)
  target_link_libraries(assay-harness PUBLIC assay-harness-sim assay-master-raft)
  target_compile_definitions(assay-harness PRIVATE ASSAY_LIBRAFT_VERSION="${raft_VERSION}")
else()
  harness_sources(master/sim absent.c)
  target_compile_definitions(assay-harness PRIVATE ASSAY_LIBRAFT_VERSION="none")
endif()

add_executable(assay cli/main.c)
target_link_libraries(assay PRIVATE assay-harness)
add_dependencies(assay assay-s3 assay-posix)

add_subdirectory(test)
