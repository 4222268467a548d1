# shellcheck shell=sh
# Starts one node.
. "$(dirname "$0")/jars.sh"
case ${READS:=log} in
log | index | lease | default) export READS ;;
*) fail "READS must be log, index, lease or default, not '$READS'" ;;
esac
run_java -Xmx256m -Dorg.slf4j.simpleLogger.showDateTime=true -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS Server
