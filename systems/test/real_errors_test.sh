#!/usr/bin/env bash
# Runs real_errors.py for a shipped system, or skips it if the system is not installed.
#   real_errors_test.sh SYSTEM
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=gallery
errors=5 # enough time-outs for the system to notice a fault, and to respond with an error of its own

needs_module() { /usr/bin/python3 -c "import $1" 2>/dev/null || skip "the Python module $1 is not installed" "ci/setup gallery"; }
needs_conda() { # PROGRAM PACKAGE VARIABLE
  ! command -v "${!3:-$1}" >/dev/null || return 0
  command -v micromamba >/dev/null || skip "$1 is not installed" "install micromamba, or set $3"
  local prefix=$ASSAY_BIN/../conda/$1
  [ -x "$prefix/bin/$1" ] || micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "$2" || exit
  export "$3=$prefix/bin/$1"
}

needs namespaces fuse
case $1 in
etcd) needs etcd; errors=2 ;;
zookeeper) needs zookeeper ;;
nats) needs nats-server ;;
redis) needs redis-server ;;
patroni) needs patroni ;;
dqlite) needs dqlite-demo ;;
galera) needs mariadbd; needs_module pymysql ;;
rabbitmq) needs rabbitmq-server; needs_module pika ;;
ratis) setup_list=java; needs javac mvn; "$ASSAY_BIN/assay" system fetch ratis || exit ;;
consul) needs_conda consul consul=1.7.3 CONSUL ;;
mongodb) needs_conda mongod mongodb=8.3.7 MONGOD ;;
esac
exec /usr/bin/python3 -B "$(dirname "$0")/real_errors.py" "$1" $errors
