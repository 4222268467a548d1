# shellcheck shell=sh disable=SC2034
# Selects the jars, and defines fetch and run_java for the scripts of this folder.
folder=$(dirname "$0")
name=kafka
version=${KAFKA_VERSION:-4.1.1}
. "$folder/maven.sh"
