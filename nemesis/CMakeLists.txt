add_library(assay-nemesis STATIC
  nemesis.c nemesis_events.c nemesis_end.c nemesis_facts.c nemesis_logs.c nemesis_overtime.c nemesis_rounds.c nemesis_speed.c
  admin/job.c admin/member_commands.c admin/standing.c admin/upgrade.c
  places/paths.c places/table.c places/coverage.c inject/crash_point.c cluster/disks.c
  inject/fault_ops.c inject/partition.c inject/process.c inject/link.c inject/clock.c inject/snapshot.c inject/disk.c
  inject/membership.c inject/member_changes.c inject/roster.c inject/zookeeper.c inject/store.c inject/command.c inject/servers.c inject/layers.c
  cluster/sandbox.c cluster/sandbox_explain.c cluster/members.c cluster/cluster.c cluster/sidecars.c cluster/store.c cluster/node.c cluster/tree.c cluster/described.c cluster/limit.c
  cluster/firewall.c cluster/port.c cluster/remote.c cluster/worker.c teardown/sandbox_init.c teardown/descendants.c teardown/fuse_guard.c teardown/output_relay.c
  output/output.c output/collector.c output/witness.c output/descendants.c output/log_files.c output/spool.c output/sdk_lines.c
  provider/local.c provider/local_disks.c provider/netns.c provider/netns_links.c provider/host.c provider/ssh.c
  provider/ssh_hosts.c provider/isolation.c
  agent/agent.c agent/requests.c agent/links.c agent/leftovers.c
  link/link.c link/network.c link/interfaces.c link/shaper.c link/departures.c link/pcap.c link/tap.c link/switch_loop.c
  link/tap_switch.c link/netem.c
  disk/disk.c disk/fuse_helper.c disk/daemon.c disk/mount.c disk/requests.c disk/switch.c disk/calls.c disk/loss.c disk/file.c disk/sectors.c disk/names.c
  disk/inodes/table.c disk/inodes/links.c disk/inodes/descriptors.c disk/tree_errors.c
  disk/local_requests.c disk/device.c disk/rot.c disk/counters.c disk/ranges.c disk/reservations.c
  disk/contents.c disk/descriptor.c disk/file_undo.c disk/page_cache.c
  disk/sync/sync_all.c disk/sync/sync_filter.c disk/sync/sync_listener.c disk/sync/write_back.c
  share/share.c share/daemon.c share/requests.c share/listings.c
  clock/client_clock.c clock/clock.c clock/host_clock.c clock/program.c clock/tracing.c)
target_link_libraries(assay-nemesis PUBLIC assay-systems assay-faults assay-histories assay-base PkgConfig::libuv
                      PRIVATE m Threads::Threads PkgConfig::fuse3 PkgConfig::jansson PkgConfig::libnl_3_0 PkgConfig::libnl_route_3_0 PkgConfig::libnftables)

# The shim that is preloaded into a node to change its clocks. clock_shim_open() expects it in lib/assay, next to bin.
add_library(assay-clock MODULE clock/shim.c clock/shim_reader.c clock/shim_waits.c clock/shim_timers.c clock/shim_syscall.c
  clock/skew.c clock/timed_call.c)
set_target_properties(assay-clock PROPERTIES C_VISIBILITY_PRESET hidden
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/assay)
target_compile_options(assay-clock PRIVATE -fno-sanitize=all)
target_link_options(assay-clock PRIVATE -fno-sanitize=all)
target_link_libraries(assay-clock PRIVATE ${CMAKE_DL_LIBS} Threads::Threads)
add_dependencies(assay-nemesis ${ASSAY_CLOCK_PARTS})
if(assay-clock-tracer IN_LIST ASSAY_CLOCK_PARTS)
  add_subdirectory(clock/tracer)
endif()
if(ASSAY_SANITIZE MATCHES thread)
  target_compile_definitions(assay-nemesis PRIVATE ASSAY_THREAD_SANITIZER)
endif()

add_library(nemesis-test STATIC test/inside.c test/probe.c link/test/link_testbed.c link/test/link_probe.c)
target_link_libraries(nemesis-test PUBLIC test-scratch-directory assay-nemesis PkgConfig::jansson)
add_executable(assay-echo-node test/echo_node.c test/questions.c)
set_target_properties(assay-echo-node PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
add_executable(assay-clock-reader test/clock_reader.c)
add_executable(assay-clock-calls test/clock_calls.c)
add_executable(assay-clock-waits test/clock_waits.c)
target_link_libraries(assay-clock-waits PRIVATE Threads::Threads)
set_target_properties(assay-clock-calls assay-clock-reader assay-clock-waits PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
# The recording cluster comes first, so the linker prefers its functions to those of the library.
assay_test(nemesis-parameters inject/test/parameters_test.c inject/test/recording_cluster.c
           LINK assay-nemesis -Wl,--allow-multiple-definition)
assay_test(nemesis-exits test/exit_test.c LINK nemesis-test)
assay_test(nemesis-tree test/tree_test.c LINK nemesis-test)
assay_test(nemesis-output output/test/output_test.c LINK nemesis-test)
assay_test(nemesis-clock test/clock_test.c LINK nemesis-test m)
assay_test(nemesis-clock-faults test/clock_faults_test.c LINK nemesis-test m)
if(NOT ASSAY_SANITIZE)
  # Statically linked programs, into which the shim cannot be preloaded.
  add_executable(assay-echo-node-static test/echo_node.c test/questions.c)
  add_executable(assay-clock-reader-static test/clock_reader.c)
  set_target_properties(assay-echo-node-static assay-clock-reader-static PROPERTIES LINK_OPTIONS -static RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  add_dependencies(nemesis-test assay-echo-node-static assay-clock-reader-static)
  # The tracer leaves programs with sanitizers to the shim.
  assay_test(nemesis-clock-traced test/clock_test.c LINK nemesis-test m)
  if(TARGET test-nemesis-clock-traced)
    target_compile_definitions(test-nemesis-clock-traced PRIVATE TRACED=1)
  endif()
elseif(TARGET test-nemesis-clock-faults)
  target_compile_definitions(test-nemesis-clock-faults PRIVATE ASSAY_SANITIZED)
endif()
foreach(test test/sandbox test/cluster test/remote test/agent test/nemesis test/roster
    link/test/shaper link/test/pcap link/test/netem)
  get_filename_component(name ${test} NAME)
  assay_test(nemesis-${name} ${test}_test.c LINK nemesis-test PkgConfig::libnl_3_0)
endforeach()
assay_test(nemesis-link link/test/link_test.c LINK nemesis-test PkgConfig::libnl_3_0 APART link_netem)
assay_suite_test(nemesis-link-netem nemesis-link link_netem)
add_executable(assay-agent-here test/agent_here.c)
target_link_libraries(assay-agent-here PRIVATE assay-nemesis)
set_target_properties(assay-agent-here PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
add_dependencies(nemesis-test assay-echo-node assay-clock-calls assay-clock-reader assay-clock-waits assay-agent-here)

# Measures the throughput and latency of links. ci/tools/acceptance runs it.
add_executable(assay-link-bench link/bench.c)
target_link_libraries(assay-link-bench PRIVATE nemesis-test)
set_target_properties(assay-link-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

assay_test(nemesis-standing admin/test/standing_test.c LINK assay-nemesis)
foreach(name actions members unrestored upgrade)
  assay_script_test(admin-${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/admin/test/${name}_test.sh LABELS e2e TIMEOUT 600)
endforeach()

assay_test(nemesis-places places/test/places_test.c LINK assay-nemesis)
add_executable(assay-places-bench places/test/bench.c)
target_link_libraries(assay-places-bench PRIVATE nemesis-test)
set_target_properties(assay-places-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)

add_subdirectory(test/table)

add_library(disk-test STATIC disk/test/disk_fixture.c disk/test/disk_oracle.c)
target_link_libraries(disk-test PUBLIC nemesis-test)
assay_test(nemesis-disk disk/test/disk_test.c LINK disk-test)
assay_test(nemesis-disk-append disk/test/disk_append_test.c LINK disk-test)
assay_test(nemesis-disk-limits disk/test/disk_limits_test.c LINK disk-test APART disk_large)
assay_suite_test(nemesis-disk-large nemesis-disk-limits disk_large)
assay_test(nemesis-disk-calls disk/test/disk_calls_test.c LINK disk-test)
assay_test(nemesis-disk-durability disk/test/disk_durability_test.c LINK disk-test)
assay_test(nemesis-disk-metadata disk/test/disk_metadata_test.c LINK disk-test)
assay_test(nemesis-disk-journal disk/test/disk_journal_test.c LINK disk-test APART disk_ext4)
assay_suite_test(nemesis-disk-ext4 nemesis-disk-journal disk_ext4)
assay_test(nemesis-expected_exit test/expected_exit_test.c LINK nemesis-test)
assay_test(nemesis-disk-faults disk/test/disk_faults_test.c LINK disk-test)
assay_test(nemesis-disk-space disk/test/disk_space_test.c LINK disk-test)
assay_test(nemesis-disk-sync disk/test/disk_sync_test.c LINK disk-test)
assay_test(nemesis-share share/test/share_test.c LINK nemesis-test)
