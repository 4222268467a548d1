# shellcheck shell=sh
# Configures and runs Hadoop's daemons, for the scripts of this folder.
. "$(dirname "$0")/jars.sh"
set -ef

# Hadoop parses paths as URIs, so it gets a name of the node's directory that has no special characters.
work_directory=/proc/self/cwd/work

# Writes the configuration. HDFS_SETTINGS holds further properties with spaces between them, which override the arguments.
configure() { # NAME=VALUE…
  for setting in $HDFS_SETTINGS; do
    case $setting in [!=]*=*) ;; *) fail "HDFS_SETTINGS takes NAME=VALUE with spaces between them, not '$setting'" ;; esac
  done
  # The jars lack the web pages, but a daemon needs their directories in its class path.
  for page in hdfs journal datanode static; do mkdir -p work/conf/webapps/$page; done
  ln -sfn "$DATA" work/data
  {
    echo '<configuration>'
    printf '%s\n' "hadoop.tmp.dir=$work_directory/data" dfs.permissions.enabled=false "$@" $HDFS_SETTINGS |
      sed 's/&/\&amp;/g; s/</\&lt;/g; s|\([^=]*\)=\(.*\)|<property><name>\1</name><value>\2</value></property>|'
    echo '</configuration>'
  } >work/conf/hdfs-site.xml
  ln -sf hdfs-site.xml work/conf/core-site.xml
}

run_hadoop() { # CLASS ARGUMENT…
  class=org.apache.hadoop.hdfs.$1
  shift
  export ASSAY_MORE_CLASSES=work/conf
  run_java -Xmx512m --add-opens java.base/java.lang=ALL-UNNAMED -Djava.net.preferIPv4Stack=true -Dlog.level=INFO \
    "-Dlog4j.configuration=file:$(dirname "$0")/log4j.properties" "$class" "$@"
}
