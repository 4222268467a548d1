# shellcheck shell=sh
# Starts a ZooKeeper server from the jars of the system that links to this file.
. "$(dirname "$0")/jars.sh"
set -e
echo "$ROLE_ID" >"$DATA/myid"
# ZooKeeper reads zoo.cfg as Latin-1, so dataDir is relative. maxSessionTimeout allows Alluxio's default session.
printf '%s\n' tickTime=500 initLimit=40 syncLimit=10 maxSessionTimeout=60000 admin.enableServer=false \
  "dataDir=./$(realpath --relative-to=. "$DATA")" "clientPort=$PORT" "clientPortAddress=$HOST" $PEERS >zoo.cfg
run_java -Xmx128m -Dlog.level=WARN "-Dlog4j.configuration=file:$(dirname "$0")/log4j.properties" \
  org.apache.zookeeper.server.quorum.QuorumPeerMain ./zoo.cfg
