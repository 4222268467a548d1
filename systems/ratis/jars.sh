# shellcheck shell=sh disable=SC2034
# Selects the jars, and defines fetch and run_java for the scripts of this folder.
folder=$(dirname "$0")
name=ratis
version=${RATIS_VERSION:-3.1.3}
. "$folder/maven.sh"
