# shellcheck shell=sh
. "$(dirname "$0")/jars.sh"
run_java -Xmx256m -Dorg.slf4j.simpleLogger.defaultLogLevel=error "$1"
