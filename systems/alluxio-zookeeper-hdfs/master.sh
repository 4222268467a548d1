# shellcheck shell=sh
# Starts a master with the connector in its class path. The one that formats the journal first waits for HDFS.
. "$(dirname "$0")/jars.sh"
if [ "$ROLE_ID" = 1 ] && [ ! -e "$SHARED/formatted" ]; then step='wait'; else step=configure; fi
sh "$(dirname "$0")/hdfs/single.sh" $step || exit
set_class_path
export ASSAY_MORE_CLASSES="$CLASSPATH"
exec sh "$(dirname "$0")/alluxio/master.sh" hdfs
