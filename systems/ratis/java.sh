# shellcheck shell=sh
# Runs a node or a client.
#   java.sh Server|Client
. "$(dirname "$0")/jars.sh"
case ${READS:=log} in
log | index | lease | default) export READS ;;
*) fail "READS must be log, index, lease or default, not '$READS'" ;;
esac
if [ "$1" = Server ]; then level=info; else level=error; fi
run_java -Xmx256m -Dorg.slf4j.simpleLogger.defaultLogLevel=$level -Dorg.slf4j.simpleLogger.showDateTime=true \
  -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS "$1"
