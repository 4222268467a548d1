# shellcheck shell=sh
# Starts one node.
. "$(dirname "$0")/jars.sh"
case ${READS:=log} in
log | default) export READS ;;
*) fail "READS must be log or default, not '$READS'" ;;
esac
case ${FSYNC:=yes} in
yes | no) export FSYNC ;;
*) fail "FSYNC must be yes or no, not '$FSYNC'" ;;
esac
run_java -Xmx256m -Djava.net.preferIPv4Stack=true '-Djava.util.logging.SimpleFormatter.format=%1$tT.%1$tL %4$s %5$s%6$s%n' Server
