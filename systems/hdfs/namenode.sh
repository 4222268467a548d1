# shellcheck shell=bash
# Runs a NameNode and its failover controller.
#   namenode.sh [format]     format first creates the cluster
. "$(dirname "$0")/hadoop.sh"

# The client's variables are checked here, because a node that cannot start ends the run at once.
case ${CLIENT:-pinned} in pinned | failover | observer) ;; *) fail "CLIENT must be pinned, failover or observer, not '$CLIENT'" ;; esac
case ${MSYNC:-yes} in yes | no) ;; *) fail "MSYNC must be yes or no, not '$MSYNC'" ;; esac
[ "$MSYNC" != no ] || [ "$CLIENT" = observer ] || fail "MSYNC=no applies only to an observer: also set CLIENT=observer"
[ -n "$OTHERS" ] || fail "failover needs at least two NameNodes: use --nodes 8 or 9"

namenode=server.namenode.NameNode controller=tools.DFSZKFailoverController

# The journal is the only fence. A listing fits in one page, so it is taken at one instant.
settings=(
  fs.defaultFS=hdfs://assay dfs.nameservices=assay dfs.nameservice.id=assay "dfs.ha.namenode.id=$NAME"
  "dfs.namenode.shared.edits.dir=qjournal://${NODES_JOURNAL// /;}/assay" "ha.zookeeper.quorum=${NODES_ZOOKEEPER// /,}"
  dfs.ha.automatic-failover.enabled=true 'dfs.ha.fencing.methods=shell(true)' dfs.ls.limit=1048576
  hadoop.user.group.static.mapping.overrides=assay=assay
  ha.zookeeper.session-timeout.ms=3000 ipc.client.connect.timeout=1000
  ha.failover-controller.graceful-fence.rpc-timeout.ms=1000 ha.failover-controller.graceful-fence.connection.retries=0
)
names=
for peer in $PEERS; do
  IFS=, read -r node host port controller_port http_port <<<"$peer"
  names+=${names:+,}$node
  settings+=("dfs.namenode.rpc-address.assay.$node=$host:$port" "dfs.ha.zkfc.port.assay.$node=$controller_port"
    "dfs.namenode.http-address.assay.$node=$host:$http_port")
done
if [ "$CLIENT" = observer ]; then
  settings+=(dfs.namenode.state.context.enabled=true dfs.ha.tail-edits.in-progress=true dfs.ha.tail-edits.period=0ms
    dfs.ha.tail-edits.period.backoff-max=100ms)
  if [ "$NAME" = "${names##*,}" ]; then settings+=(dfs.namenode.observer.enabled=true); fi
fi
configure "dfs.ha.namenodes.assay=$names" "${settings[@]}"

wait_for_any() { # HOST:PORT…
  while :; do
    for address; do
      if timeout 1 bash -c ': <"$0"' "/dev/tcp/${address/://}" 2>/dev/null; then return; fi
    done
    sleep 0.3
  done
}

# Restarts a daemon that exits by design, with a log line that matches PATTERN. Any other exit ends the node as a crash.
supervise() { # CLASS PATTERN
  while :; do
    run_hadoop "$1" 2>&1 | sed -u -E "/$2/w work/$1.exit" >&2
    status=${PIPESTATUS[0]}
    [ -s "work/$1.exit" ] || exit "$status"
    echo "restarting $1, which exited with status $status" >&2
    sleep 1
  done
}

if [ "$1" = format ]; then
  for server in $NODES_JOURNAL $NODES_ZOOKEEPER; do wait_for_any "$server"; done
  (run_hadoop $namenode -format -nonInteractive)
  (run_hadoop $controller -Dha.zookeeper.session-timeout.ms=60000 -formatZK -nonInteractive)
elif ! compgen -G 'work/data/dfs/name/current/fsimage_*' >/dev/null; then
  wait_for_any $NODES_NAMENODE
  (run_hadoop $namenode -bootstrapStandby -force)
fi
supervise $namenode 'ExitUtil .*failed for required journal' &
supervise $controller 'Fatal error occurred.*(CONNECTIONLOSS|ZooKeeper)|Unable to connect to ZooKeeper quorum' &
wait -n
