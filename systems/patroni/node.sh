# Writes Patroni's configuration and starts it. The timeouts are the shortest that loop_wait + 2 retry_timeout <= ttl allows.
unset $(env | sed -n 's/^\(PG[A-Z0-9_]*\)=.*/\1/p') # The caller's settings must not change the test.
synchronous=true
[ "${SYNC:-yes}" = yes ] || synchronous=false
partners=
for partner in $OTHERS; do partners="$partners${partners:+, }'$partner'"; done
yaml_data=$(printf %s "$DATA" | sed "s/'/''/g") # escaped for a single-quoted YAML string
newest_postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin/postgres | sort -V | tail -n 1)
cat >"$DATA/patroni.yml" <<EOF
scope: assay
name: $NAME
restapi: {listen: '$HOST:8008', connect_address: '$HOST:8008'}
raft: {data_dir: '$yaml_data/raft', self_addr: '$HOST:2222', partner_addrs: [$partners]}
bootstrap:
  dcs:
    ttl: 5
    loop_wait: 1
    retry_timeout: 2
    synchronous_mode: $synchronous
    synchronous_mode_strict: $synchronous
    postgresql: {use_pg_rewind: true}
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
postgresql:
  listen: '$HOST:$PORT'
  connect_address: '$HOST:$PORT'
  data_dir: '$yaml_data/postgres'
  bin_dir: ${POSTGRES:-${newest_postgres%/*}}
  pgpass: '$yaml_data/pgpass'
  authentication:
    superuser: {username: postgres}
    replication: {username: postgres}
    rewind: {username: postgres}
  pg_hba: [local all all trust, host all all 0.0.0.0/0 trust, host replication all 0.0.0.0/0 trust]
  parameters: {unix_socket_directories: '', dynamic_shared_memory_type: mmap} # nothing that outlives the run
EOF
# A node is root in its sandbox, but PostgreSQL refuses to run as root.
exec unshare --user --map-user=1 --map-group=1 patroni "$DATA/patroni.yml"
