# shellcheck shell=sh disable=SC2034
# Selects the jars, and defines fetch and run_java for the scripts of this folder.
folder=$(dirname "$0")
name=hdfs
version=3.4.3
. "$folder/maven.sh"
