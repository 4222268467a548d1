# shellcheck shell=sh
# Starts one node of MooseFS. CACHE=yes keeps the default caches of a mount, and SAVE=0 the default of the master, which answers
# before it has written its change log.
set -eu

# The paths are relative, because a server changes to its DATA_PATH and the files have no quoting.
configure() {
  printf '%s\n' 'WORKING_USER = root' 'WORKING_GROUP = root' 'NICE_LEVEL = 0' 'DISABLE_OOM_KILLER = 0' 'DATA_PATH = data' "$@" >server.cfg
}

case $ROLE in
master)
  echo '* / rw,alldirs,admin,maproot=0:0' >exports.cfg
  configure 'EXPORTS_FILENAME = ../exports.cfg' "CHANGELOG_SAVE_MODE = ${SAVE:-2}"
  ls "$DATA"/metadata.mfs* >/dev/null 2>&1 || printf 'MFSM NEW' >"$DATA/metadata.mfs"
  exec /usr/sbin/mfsmaster -f -a -c "$PWD/server.cfg" start
  ;;
chunks)
  mkdir -p "$DATA/chunks"
  echo ./chunks >disks.cfg
  configure 'HDD_CONF_FILENAME = ../disks.cfg' "MASTER_HOST = $PEERS_MASTER" 'MASTER_RECONNECTION_DELAY = 1' 'HDD_FSYNC_BEFORE_CLOSE = 1'
  exec /usr/sbin/mfschunkserver -f -c "$PWD/server.cfg" start
  ;;
mount)
  options=mfsdelayedinit,mfsnice=0
  [ "${CACHE:-no}" = yes ] || options=$options,mfsattrcacheto=0,mfsentrycacheto=0,mfsdirentrycacheto=0,mfsnegentrycacheto=0
  mkdir -p mount
  exec mfsmount mount -f -H "$PEERS_MASTER" -o "$options"
  ;;
esac
