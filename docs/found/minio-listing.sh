#!/usr/bin/env bash
# Shows, without Assay, that MinIO can omit an object from a listing while the object is overwritten. Nothing is ever deleted.
# It starts four nodes in a network namespace of its own, and needs minio (or $MINIO), unshare, ip and curl 7.88 or newer.
# Exit codes: 1 a listing omitted the object, 0 none did within about a minute, 3 MinIO did not start.
set -u
if [ "${1-}" != inside ]; then
  unshare --map-root-user --net true || exit 3
  exec unshare --map-root-user --net bash "$0" inside
fi
ip link set lo up && ip address add 10.0.0.1 dev lo || exit 3 # In a container, MinIO refuses peers on localhost.
data=$(mktemp -d) || exit 3
nodes=()
trap 'kill "${nodes[@]}" 2>/dev/null; wait; rm -rf "$data"' EXIT
export MINIO_ROOT_USER=tester MINIO_ROOT_PASSWORD=secret-$RANDOM$RANDOM MINIO_CI_CD=1 MINIO_UPDATE=off MINIO_BROWSER=off
s3() {
  curl -sf --noproxy '*' --max-time 10 --aws-sigv4 aws:amz:us-east-1:s3 --user "tester:$MINIO_ROOT_PASSWORD" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"
}
repeat() { yes "url = $2" | head -n "$1" | s3 --config - "${@:3}"; } # COUNT URL [FLAG…]

for n in 1 2 3 4; do drives+=("http://10.0.0.1:910$n$data/$n"); done
for n in 1 2 3 4; do
  "${MINIO:-minio}" server --quiet --certs-dir "$data/certs" --address 10.0.0.1:910$n "${drives[@]}" >>"$data/log" 2>&1 &
  nodes+=($!)
done
for n in 1 2 3 4; do
  until s3 -X PUT http://10.0.0.1:910$n/bucket; s3 -X PUT -d 1 http://10.0.0.1:910$n/bucket/object; do
    [ $SECONDS -lt 30 ] || { cat "$data/log" >&2; exit 3; }
    sleep 1
  done
done

while [ $SECONDS -lt 60 ]; do
  (
    for n in 1 2 3 4; do
      repeat 50 http://10.0.0.1:910$n/bucket/object -X PUT -d "$n" &
      repeat 200 "http://10.0.0.1:910$n/bucket?list-type=2" -w '\n' >>"$data/listings-$n" &
    done
    wait
  )
  cat "$data"/listings-* | grep '</ListBucketResult>' >"$data/complete"
  omitted=$(grep -vc '<Key>object</Key>' "$data/complete")
  echo "$omitted of $(wc -l <"$data/complete") successful listings omit the object"
  [ "$omitted" -eq 0 ] || { grep -v -m 1 '<Key>object</Key>' "$data/complete"; exit 1; }
done
