# shellcheck shell=sh
# Configures and starts one master.
#   master.sh embedded|zookeeper|hdfs     the last two differ in where the shared journal is
# ALLUXIO_SETTINGS holds further properties, as NAME=VALUE with spaces between them. They override those of this file.
. "$(dirname "$0")/jars.sh"
set -ef

# The client's variables are checked here, because a node that cannot start ends the run at once.
case ${CLIENT:-pinned} in pinned | failover) ;; *) fail "CLIENT must be pinned or failover, not '$CLIENT'" ;; esac
case ${PROPAGATION:-leaf} in leaf | new) ;; *) fail "PROPAGATION must be leaf or new, not '$PROPAGATION'" ;; esac

# Alluxio parses paths as URIs, so it gets a name of the node's directory that has no special characters.
here=/proc/self/cwd

# Standbys run the web server too. Otherwise a new primary starts it, and cannot step down until it has.
common_settings() {
  cat <<END
alluxio.master.hostname=$HOST
alluxio.locality.node=$HOST
alluxio.master.rpc.port=$PORT
alluxio.master.web.port=$EXTRA_PORT
alluxio.master.bind.host=$HOST
alluxio.master.web.bind.host=$HOST
alluxio.master.journal.folder=$here/work/store/journal
alluxio.master.mount.table.root.ufs=$here/work/ufs
alluxio.master.worker.connect.wait.time=0s
alluxio.security.authentication.type=NOSASL
alluxio.security.authorization.permission.enabled=false
alluxio.standby.master.web.enabled=true
alluxio.table.enabled=false
alluxio.web.ui.enabled=false
END
}

embedded_settings() {
  cat <<END
alluxio.master.embedded.journal.port=$PEER_PORT
alluxio.master.embedded.journal.addresses=$PEERS
alluxio.master.embedded.journal.election.timeout.min=1s
alluxio.master.embedded.journal.election.timeout.max=2s
END
}

zookeeper_settings() {
  cat <<END
alluxio.master.journal.type=UFS
alluxio.master.journal.tailer.shutdown.quiet.wait.time=1s
alluxio.master.journal.tailer.sleep.time=100ms
alluxio.zookeeper.enabled=true
alluxio.zookeeper.address=$(echo "$NODES_ZOOKEEPER" | tr ' ' ,)
alluxio.zookeeper.auth.enabled=false
alluxio.zookeeper.session.timeout=3s
END
}

hdfs_settings() {
  zookeeper_settings
  echo "alluxio.master.journal.folder=hdfs://$NODES_NAMENODE/journal"
}

run_alluxio() { # CLASS ARGUMENT…
  run_java -Xmx768m -Dlog.level=INFO "-Dlog4j.configuration=file:$(dirname "$0")/log4j.properties" \
    -Dalluxio.master.update.check.enabled=false "-Dalluxio.home=$here/work" "-Dalluxio.site.conf.dir=$here/work/conf" "$@"
}

# The first master formats the shared journal, and the others wait for it.
format_once() {
  if [ "$ROLE_ID" = 1 ] && [ ! -e "$SHARED/formatted" ]; then
    (run_alluxio alluxio.cli.Format master)
    touch "$SHARED/formatted"
  fi
  until [ -e "$SHARED/formatted" ]; do sleep 0.2; done
}

mkdir -p work/conf work/logs work/ufs
if [ "$1" = zookeeper ]; then store=$SHARED; else store=$DATA; fi
ln -sfn "$store" work/store
mkdir -p work/store/journal
{
  common_settings
  "$1_settings"
  printf '%s\n' $ALLUXIO_SETTINGS
} >work/conf/alluxio-site.properties
if [ "$1" != embedded ]; then format_once; fi
run_alluxio alluxio.master.AlluxioMaster
