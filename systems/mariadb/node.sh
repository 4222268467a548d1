# Creates the database at the first start, and runs the server.
set -ef
if [ -n "$OTHERS" ]; then
  echo "the system mariadb has no replication: omit --nodes, or use the system galera" >&2
  exit 1
fi
case ${ISOLATION:-serializable} in
'read uncommitted' | 'read committed' | 'repeatable read' | serializable) ;;
*) echo "ISOLATION must be 'read uncommitted', 'read committed', 'repeatable read' or serializable, not '$ISOLATION'" >&2; exit 1 ;;
esac
small='--skip-name-resolve --innodb-buffer-pool-size=32M --innodb-log-file-size=8M'
if [ ! -d "$DATA/mariadb" ]; then # A kill must not leave half of a database.
  rm -rf "$DATA/new"
  mariadb-install-db --no-defaults --datadir="$DATA/new" --skip-test-db $small
  mv "$DATA/new" "$DATA/mariadb"
fi
# Without a synced binary log, readers see a commit before it is durable (docs/reference/bugs-found.md).
exec /usr/sbin/mariadbd --no-defaults --datadir="$DATA/mariadb" --bind-address="$HOST" --port="$PORT" --socket="@assay-$RUN-$NAME" \
  --skip-grant-tables --max-connections=500 --log-bin=binlog --sync-binlog=1 $small $OPTIONS
