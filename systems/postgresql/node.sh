# Creates the database at the first start, and runs the server.
set -e
unset $(env | sed -n 's/^\(PG[A-Z0-9_]*\)=.*/\1/p') # The caller's settings must not change the test.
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
  "$bin/initdb" --auth=reject --username=postgres --encoding=UTF8 --locale=C --data-checksums "$DATA/new"
  mv "$DATA/new" "$DATA/postgres"
fi
rm -f "$DATA/postgres/postmaster.pid" # Its process is dead, but another one may have the same number.
if [ "$(cat password 2>/dev/null)" != "${ASSAY_SECRET:?}" ]; then
  echo "ALTER ROLE postgres PASSWORD '$ASSAY_SECRET'" |
    "$bin/postgres" --single -D "$DATA/postgres" -c password_encryption=scram-sha-256 -c exit_on_error=on \
      -c dynamic_shared_memory_type=mmap postgres >/dev/null
  (umask 077 && echo "$ASSAY_SECRET" >password)
fi
echo 'host all all all scram-sha-256' >pg_hba.conf
# Transactions deadlock all the time, and the default waits a second before it looks for that.
exec "$bin/postgres" -D "$DATA/postgres" -h "$HOST" -p "$PORT" -c unix_socket_directories= -c dynamic_shared_memory_type=mmap \
  -c deadlock_timeout=20ms -c log_error_verbosity=terse -c log_min_error_statement=panic -c max_connections=300 \
  -c hba_file="$PWD/pg_hba.conf"
