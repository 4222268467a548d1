# The built-in S3 client.
add_executable(assay-s3 bucket/access.c body.c calls.c endpoint.c etags.c headers.c http.c main.c bucket/probe.c bucket/removal.c retries.c
  serve.c signature.c xml.c)
target_link_libraries(assay-s3 PRIVATE assay-version assay-base PkgConfig::libcurl PkgConfig::expat PkgConfig::jansson
  PkgConfig::openssl Threads::Threads)
assay_script_test(systems-s3-client COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test/client_test.py)
assay_script_test(systems-s3-run COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test/run_test.py LABELS e2e)
assay_script_test(systems-s3-service COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test/service_test.py)
