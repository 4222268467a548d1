# shellcheck shell=sh disable=SC2034
# Selects the jars that connect Alluxio to HDFS.
folder=$(dirname "$0")
name=alluxio-underfs-hdfs
version=2.9.3
. "$folder/maven.sh"
