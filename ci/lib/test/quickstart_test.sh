#!/usr/bin/env bash
# Tests what ci/quickstart installs, builds and runs. The script and ci/build are copied into a miniature CMake project whose
# `assay` prints its arguments, and whose ci/setup only logs its arguments.
#   quickstart_test.sh
source "$(dirname "$0")/../../packaging/test/lib.sh"
checkout=$(realpath "$here/../../..")
project="$scratch/a checkout"
mkdir "$project" "$scratch/bin"
(cd "$checkout" && cp --parents CMakePresets.json ci/quickstart ci/build ci/lib/script.sh "$project")
printf '#!/bin/sh\necho "[$*]" >>setup.log\n' >"$project/ci/setup"
printf '#!/bin/sh\nprintf "<%%s>" "$@"\nexit "${VERDICT:-0}"\n' >"$project/assay"
chmod +x "$project/ci/setup" "$project/assay"
cat >"$project/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(miniature NONE)
set(ASSAY_MASTER AUTO CACHE STRING "")
add_custom_target(assay-base COMMAND ${CMAKE_COMMAND} -E environment >environment)
add_custom_target(programs COMMAND ${CMAKE_COMMAND} -E copy ${CMAKE_SOURCE_DIR}/assay bin/assay VERBATIM)
if(NOT ASSAY_MASTER STREQUAL OFF AND EXISTS ${CMAKE_SOURCE_DIR}/libraft)
  add_custom_target(assay-master)
endif()
END
# The PATH has no etcd, whether or not this system has one.
for program in bash dirname realpath sed grep mkdir flock cat cmake ninja; do
  ln -s "$(command -v $program)" "$scratch/bin/"
done
unset ETCD ASSAY_WERROR

# check RUN SETUP ARGUMENT…: with these arguments, assay receives RUN, and the calls of ci/setup are SETUP.
check() {
  : >"$project/setup.log"
  expect "${VERDICT:-0}" "<run>$1" env PATH="$scratch/bin" "$project/ci/quickstart" "${@:3}"
  local calls
  calls=$(tr -d '\n' <"$project/setup.log")
  [ "$calls" = "$2" ] || fail "ci/quickstart ${*:3} called ci/setup with $calls, expected $2"
}

check '<--system><etcd><--time><30>' '[][--no-master etcd]'
check '<--system><my system>' '[]' --system 'my system'
touch "$project/libraft"
check '<--system><etcd><--seed><7>' '[--no-master][--no-master etcd]' --no-master --seed 7
VERDICT=1 check '<--time><30>' '[]'
check '<--system=etcd>' '[][--no-master etcd]' --system=etcd
ETCD=/opt/etcd check '<--system><etcd>' '[]' --system etcd
expect 0 '' grep -qx ASSAY_WERROR=OFF "$project/build/release/environment"
ASSAY_WERROR=ON check '<--time><30>' '[]'
expect 0 '' grep -qx ASSAY_WERROR=ON "$project/build/release/environment"
finish
