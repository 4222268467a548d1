# The reference master's description is embedded, because the programs are copied to other machines without any data files.
assay_embed(assay/system system_text_of_assay own)
add_library(assay-systems STATIC description.c command.c lines.c needs.c roles.c values.c ${own})
target_link_libraries(assay-systems PUBLIC assay-base)
assay_test(systems-description test/description_test.c LINK assay-systems)
assay_test(systems-habits test/habits_test.c LINK assay-systems)
assay_script_test(systems-rabbitmq-client COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test/rabbitmq_client_test.py)
add_subdirectory(clients)
assay_script_test(systems-maelstrom COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test/maelstrom_test.sh LABELS e2e TIMEOUT 600)
foreach(name consul dqlite etcd galera mongodb nats patroni rabbitmq redis zookeeper)
  assay_script_test(systems-errors-${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test/real_errors_test.sh ${name} LABELS e2e TIMEOUT 1200)
endforeach()

# The programs look for the systems and examples in share/assay, both in the build tree and when installed.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/share/assay)
foreach(folder systems examples)
  file(CREATE_LINK ${CMAKE_SOURCE_DIR}/${folder} ${CMAKE_BINARY_DIR}/share/assay/${folder} SYMBOLIC)
endforeach()
