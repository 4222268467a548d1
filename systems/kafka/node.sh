# shellcheck shell=sh
# Starts one node.
. "$(dirname "$0")/jars.sh"
case ${ACKS:-all} in
all | 1) ;;
*) fail "ACKS must be all or 1, not '$ACKS'" ;;
esac
# shellcheck disable=SC2086 # Each word of KAFKA_SETTINGS is a line.
printf '%s\n' process.roles=broker,controller "node.id=$ID" "controller.quorum.voters=$PEERS" \
  "listeners=PLAINTEXT://$HOST:$PORT,CONTROLLER://$HOST:$PEER_PORT" controller.listener.names=CONTROLLER \
  min.insync.replicas=2 auto.create.topics.enable=false log.cleaner.dedupe.buffer.size=2097152 ${KAFKA_SETTINGS:-} >server.properties
run_java -Xmx400m -Dorg.slf4j.simpleLogger.showDateTime=true -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS Server
