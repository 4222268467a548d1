# shellcheck shell=sh disable=SC2034
# Selects the jars, and defines fetch and run_java for the scripts of this folder.
folder=$(dirname "$0")
name=jgroups-raft
version=${JGROUPS_RAFT_VERSION:-1.1.4.Final}
. "$folder/maven.sh"
