# Creates the database at the first start, and runs the server.
set -e
if [ -n "$OTHERS" ]; then
  echo "the system postgresql has no replication: omit --nodes, or use the system patroni" >&2
  exit 1
fi
case ${ISOLATION:-serializable} in
'read committed' | 'repeatable read' | serializable) ;;
*) echo "ISOLATION must be 'read committed', 'repeatable read' or serializable, not '$ISOLATION'" >&2; exit 1 ;;
esac
newest=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)
bin=${POSTGRES:-${newest%/*}}
if [ ! -d "$DATA/postgres" ]; then # A kill must not leave half of a database.
  rm -rf "$DATA/new"
  "$bin/initdb" --auth=trust --username=postgres --encoding=UTF8 --locale=C --data-checksums "$DATA/new"
  echo 'host all all 0.0.0.0/0 trust' >>"$DATA/new/pg_hba.conf"
  mv "$DATA/new" "$DATA/postgres"
fi
rm -f "$DATA/postgres/postmaster.pid" # Its process is dead, but another one may have the same number.
# Transactions deadlock all the time, and the default waits a second before it looks for that.
exec "$bin/postgres" -D "$DATA/postgres" -h "$HOST" -p "$PORT" -c unix_socket_directories= -c dynamic_shared_memory_type=mmap \
  -c deadlock_timeout=20ms -c log_min_messages=log -c max_connections=300
