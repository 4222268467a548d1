# shellcheck shell=sh
. "$(dirname "$0")/jars.sh"
if [ "$1" = wait ]; then main=Setup; else main=Client; fi
run_java -Xmx256m -Dlog.level=ERROR "-Dlog4j.configuration=file:$(dirname "$0")/log4j.properties" $main
