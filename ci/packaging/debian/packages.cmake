# Defines one Debian package per install component. ci/package builds them with CPack.
set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL harness master library)
set(CPACK_STRIP_FILES ON)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_CONTACT ${maintainer})
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_SOURCE assay)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "") # each package has its own
# The dependency is explicit, because dpkg-shlibdeps would accept an older libraft, which loses committed entries.
set(libraft "libraft0 (>= 0.22.1)")
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_BINARY_DIR}/without-libraft.cmake)
file(WRITE ${CPACK_PROJECT_CONFIG_FILE} "set(SHLIBDEPS_EXECUTABLE [[${CMAKE_CURRENT_LIST_DIR}/shlibdeps]])\n")

set(CPACK_DEBIAN_HARNESS_PACKAGE_NAME assay)
set(CPACK_DEBIAN_HARNESS_PACKAGE_SECTION devel)
# assay runs these programs: eu-stack for stack traces, zstd for assay pack, and python3 for some clients and examples.
# It loads libmicrohttpd on demand, and assay-master brings that in.
set(CPACK_DEBIAN_HARNESS_PACKAGE_DEPENDS "assay-master (= ${PROJECT_VERSION}), ${libraft}, elfutils, python3, zstd")
set(CPACK_DEBIAN_HARNESS_PACKAGE_RECOMMENDS "openssh-client")
set(CPACK_DEBIAN_HARNESS_PACKAGE_SUGGESTS "bash-completion, etcd-server, libassay-check-dev, zookeeper")
set(CPACK_DEBIAN_HARNESS_DESCRIPTION "tests whether a replicated service is linearizable
Assay starts a cluster of real processes, partitions, pauses and kills them,
records the requests and responses of clients, and decides whether a single
order of all operations explains every response. It does not need root. It also
checks histories from other tools, and simulates clusters in virtual time.")
install(FILES debian/assay.lintian-overrides DESTINATION share/lintian/overrides RENAME assay COMPONENT harness EXCLUDE_FROM_ALL)

set(CPACK_DEBIAN_MASTER_PACKAGE_NAME assay-master)
set(CPACK_DEBIAN_MASTER_PACKAGE_SECTION net)
set(CPACK_DEBIAN_MASTER_PACKAGE_DEPENDS "${libraft}")
set(CPACK_DEBIAN_MASTER_PACKAGE_SUGGESTS "assay")
set(CPACK_DEBIAN_MASTER_DESCRIPTION "replicated file-system master, the reference system of Assay
A file-system namespace on a Raft journal, with at-most-once operations and
linearizable reads at any node, and the worker that stores file data.
Installing this package neither enables nor starts their systemd units.")
foreach(file conffiles postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_MASTER_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_LIST_DIR}/${file})
endforeach()
foreach(program assay-master assay-worker)
  install(FILES systemd/${program}.default DESTINATION /etc/default RENAME ${program} COMPONENT master EXCLUDE_FROM_ALL)
endforeach()

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libassay-check-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "libc6-dev | libc-dev, libxxhash-dev, libzstd-dev, zlib1g-dev")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_RECOMMENDS "pkgconf")
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "linearizability checker of Assay, as a C library
Decides whether a recorded history is linearizable, for a built-in model or
for one of yours. This package has the header, the static library and the
pkg-config module assay-check.")

foreach(part ${CPACK_COMPONENTS_ALL})
  string(TOUPPER ${part} name)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/copyright ${generated}/changelog.gz
    DESTINATION share/doc/${CPACK_DEBIAN_${name}_PACKAGE_NAME} COMPONENT ${part} EXCLUDE_FROM_ALL)
endforeach()
include(CPack)
