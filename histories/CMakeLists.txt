add_library(assay-histories STATIC
  names.c history.c texts.c share.c jscan.c transaction.c read.c read_budget.c write.c export.c merge.c omissions.c print.c recorded.c canonical.c declaration.c history_flags.c
  packed/packed_file.c packed/seek_table.c packed/compress.c
  lines/decode.c lines/batch.c lines/processes.c lines/lines.c lines/quick.c lines/matching.c lines/parser.c lines/parser_defect.c
  lines/header.c lines/feed.c lines/line_time.c lines/parts.c lines/encode.c lines/output.c
  foreign/recorders.c foreign/envelopes.c foreign/resemblance.c foreign/torn.c foreign/recognise.c foreign/edn.c foreign/foreign.c
  foreign/translation.c foreign/rows.c foreign/literal.c foreign/log.c foreign/maps.c foreign/table.c values/etcd_operation.c values/log_call.c
  foreign/etcd/absences.c foreign/etcd/by_key.c foreign/etcd/calls.c foreign/etcd/etcd.c foreign/etcd/record.c foreign/etcd/whole.c
  time/clock.c time/event_times.c time/order.c time/sort.c time/spelling.c time/unit.c
  records/detection.c records/interval.c records/records.c records/fastlin.c
  dialect/dialect.c dialect/candidates.c dialect/errors.c dialect/fields.c dialect/census.c dialect/warnings.c
  meaning/form.c meaning/meaning.c meaning/model.c meaning/receipts.c meaning/results.c meaning/tokens.c)
target_link_libraries(assay-histories PUBLIC assay-operations PkgConfig::zlib PkgConfig::libzstd)

foreach(name roundtrip read recorders times quick foreign literal forms envelopes recognise history merge compress)
  assay_test(histories-${name} test/${name}_test.c test/random_history.c LINK assay-histories)
endforeach()
assay_test(histories-canonical test/canonical_test.c LINK assay-histories)
assay_test(histories-omissions test/omissions_test.c LINK assay-histories)
assay_test(histories-parts test/parts_test.c test/random_history.c LINK assay-histories THREADS)
foreach(name history history-file)
  assay_fuzz(${name} test/saved.c LINK assay-histories)
endforeach()

# A benchmark, not a test: `cmake --build BUILD --target histories-bench && BUILD/test/histories-bench [FILE]`
add_executable(histories-bench EXCLUDE_FROM_ALL test/parse_bench.c)
target_link_libraries(histories-bench PRIVATE assay-histories PkgConfig::jansson)
set_target_properties(histories-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
