# The assets embedded in a report: styles, markup, the system's dygraphs, and the scripts concatenated in dependency order.
foreach(asset page.css explorer.css explorer.html credit.html)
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
assay_embed(serve/serve.css serve_serve_css assets)
assay_embed(serve/serve.js serve_serve_js assets)

# The code that `assay sim` shares with the other commands.
add_library(assay-harness-common STATIC document.c table.c terminal.c live.c journal_flags.c stops.c bugs/bugs.c help/texts.c)
target_link_libraries(assay-harness-common PUBLIC assay-version assay-histories assay-master-bugs assay-master-fence-names assay-base
  PkgConfig::jansson m)

add_library(assay-harness STATIC
  cli/run.c cli/run_flags.c store/result.c dispatch.c words.c masters.c secure.c program.c help/values.c
  availability/bounds.c availability/watch.c
  store/store.c store/find.c store/recover.c store/parts.c store/list.c store/prune.c store/compress.c store/excerpt.c store/pack.c store/pack_readme.c
  store/whole.c store/pack_report.c
  store/origin.c store/pack_list.c privacy/private.c privacy/masking.c privacy/command.c replay/recipe.c
  check/explanation.c check/explanation_events.c check/explanation_text.c check/split_brain.c
  check/groups.c check/leaderships.c check/timeline.c check/anomalies.c check/check.c check/checked.c check/check_flags.c check/explain.c
  check/export.c check/follow.c check/model_process.c check/recheck.c
  replay/recorded_schedule.c replay/rerun.c replay/replay.c replay/shrink.c replay/class.c replay/command.c
  replay/confirm.c replay/fault_search.c replay/recurrence.c replay/shrink_schedule.c replay/tries.c
  replay/violation_time.c search/control.c search/episodes.c search/pacing.c
  compare/compare.c compare/gaps.c system/copy.c system/version.c system/system.c system/new.c system/try.c system/try_files.c
  cluster/claims.c cluster/cluster.c cluster/owner.c cluster/settings.c cluster/state.c cluster/status.c cluster/supervisor.c cluster/workers.c cluster/zookeeper.c
  fs/fs.c fs/batch.c fs/data.c fs/explain.c fs/ls.c fs/put.c fs/get.c fs/persist.c
  data/client.c data/files.c
  admin/admin.c admin/journal.c admin/report.c admin/backup.c admin/mount.c
  serve/serve.c serve/http_library.c serve/site.c serve/place.c serve/download.c serve/catalogue.c serve/rows.c serve/query.c serve/layout.c
  serve/list_page.c serve/run_page.c serve/progress.c serve/other_pages.c serve/lines_page.c serve/masked.c
  bugs/master.c bugs/command.c
  bench/bench.c bench/master.c bench/scale.c bench/checker.c bench/report.c bench/cases.c bench/load.c bench/schedule.c
  bench/histogram.c bench/machine.c bench/work.c bench/peers/assay.c bench/peers/etcd.c bench/peers/peer.c bench/peers/wire.c
  bench/peers/zookeeper.c
  report/command.c report/report.c report/page.c report/counterexample.c report/lifelines.c report/html.c report/history_page.c
  report/aliases.c report/cycle.c report/logs/excerpts.c report/logs/section.c report/tables/errors.c report/tables/findings.c
  report/explorer.c report/blocks.c report/order.c report/circumstances.c ${assets})
add_subdirectory(attach)
add_subdirectory(run)
add_subdirectory(search)
add_subdirectory(nemesis)
if(ASSAY_BUGS)
  target_sources(assay-harness PRIVATE bugs/findings.c bugs/reason.c bugs/simulator.c bugs/processes.c)
endif()
target_link_libraries(assay-harness PUBLIC
  assay-version
  assay-harness-common assay-nemesis assay-workloads assay-system-clients assay-check assay-check-bench assay-histories assay-master-client
  assay-base
  PkgConfig::libuv PkgConfig::jansson PkgConfig::openssl PkgConfig::zlib m)

target_include_directories(assay-harness PRIVATE ${libmicrohttpd_INCLUDE_DIRS}) # serve/http_library.c loads it.
target_link_libraries(assay-harness PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
if(ASSAY_HAS_MASTER)
  add_subdirectory(sim)
  target_sources(assay-harness PRIVATE sim/raft.c)
  target_link_libraries(assay-harness PUBLIC assay-harness-sim assay-master-raft)
  target_compile_definitions(assay-harness PRIVATE ASSAY_LIBRAFT_VERSION="${raft_VERSION}")
else()
  target_sources(assay-harness PRIVATE sim/absent.c)
  target_compile_definitions(assay-harness PRIVATE ASSAY_LIBRAFT_VERSION="none")
endif()

add_executable(assay main.c)
target_link_libraries(assay PRIVATE assay-harness)
add_dependencies(assay assay-s3 assay-posix)

add_subdirectory(test)
