#!/usr/bin/env bash
# Tests nodes in an image that has Python and no shell: fetching, what a node sees, faults, other images and Compose files.
source "$(dirname "$0")/lib.sh"
here=$(realpath "$(dirname "$0")/../..")
source "$here/cluster/image/test/lib.sh"
setup_list=images needs namespaces fuse skopeo umoci
cd "$scratch" && mkdir toy || exit 1
export XDG_CACHE_HOME="$scratch/a cache, with: marks" JAVA_HOME=/of/the/host TMPDIR=$scratch

library=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
# shellcheck disable=SC2046 # The module may be built in.
add_files tree /usr/bin/python3 "$library"/{*.py,collections,encodings,json,re,urllib,importlib} $(/usr/bin/python3 -c 'import mmap; print(getattr(mmap, "__file__", ""))')
mkdir -p tree/etc tree/data tree/var
ln -s /data tree/var/link # It must resolve inside the image.
echo 'from the image' >tree/data/first
echo 'toy:x:70:71::/home/toy:/none' >tree/etc/passwd
cp "$here/cluster/image/test/entry.py" "$here/judge/verdict/test/felt/toy.py" tree
cp tree/toy.py toy
make_image one tree --config.entrypoint=/usr/bin/python3 --config.entrypoint=/entry.py --config.cmd=/toy.py --config.cmd=serve \
  --config.cmd=/data/db --config.volume=/data --config.workingdir=/work --config.user=toy --config.env=ID=image \
  --config.env=node.name=image --config.env=a.b=image
umoci config --image oci:one --tag two --config.env=VERSION=2
umoci config --image oci:one --tag forgetful --config.cmd=/toy.py --config.cmd=serve --config.cmd=/data/other

describe() { printf '%s\n' 'client /usr/bin/python3 -S toy.py client' 'image ${IMAGE:-../oci:one}' "$@" >toy/system; }
# On a busy machine, few writes precede the fault, and the node may not be back before the load ends.
run() { "$assay" run --system ./toy --store "$store" --time 2s --final 200ms --clients 4 --client-processes 1 --rate 300 --floor 10 "$@"; }
under() { # FAULT [FLAG…]
  local numbers='{}'
  [[ $1 != disk-power* ]] || numbers='{"keeps": 0}'
  jq -n --arg fault "$1" --argjson numbers "$numbers" '{schedule: 1, faults: [{$fault, at_ms: 600, for_ms: 300, $numbers}]}' >faults.json
  run --schedule faults.json "${@:2}"
}
seen() { # NODE CONDITION
  sed -n 's/^seen //p' "$store/latest/nodes/$1/log" | jq -se "last | $2" >/dev/null || fail "$1 has not seen $2: $(cat "$store/latest/nodes/$1/log")"
}
result() { jq -e "$1" "$store/latest/${2:-result.json}" >/dev/null || fail "${2:-result.json} lacks $1"; }

# ---- Fetching ----
describe 'nodes 1'
expect 3 'system:2: the image ../oci:one is not fetched; run: assay system fetch' run
expect 64 'needs the provider netns' run --provider host
mkdir few && ln -s /usr/bin/{setpriv,timeout} few
expect 3 'install the packages skopeo and umoci' env PATH="$scratch/few" "$assay" system fetch ./toy
expect 0 'image-tools +unavailable.*skopeo and umoci' env PATH="$scratch/few" "$assay" doctor
IMAGE=../oci:none expect 3 'skopeo cannot read' "$assay" system fetch ./toy
expect 0 'toy is ready' "$assay" system fetch ./toy

# ---- The entry point, and faults ----
expect 0 '1 disk fault' under disk-power-loss-all --strict
result ".versions.system == $(jq '.manifests[] | select(.annotations[] == "one").digest' oci/index.json)" test.json
result 'has("outside_volumes") | not'
seen n1 '.uid == 70 and .gid == 71 and .directory == "/work" and .files["/data/first"] == "from the image\n"'
seen n1 '.env | .HOME == "/home/toy" and .ID == "1" and .JAVA_HOME == null and .DATA == "/.assay/data" and .["a.b"] == "image"'
if "$assay" doctor | grep -qE 'clock-tracer +ok'; then
  expect 0 '1 clock fault' under clock-jump-forward
fi
describe 'nodes 1' 'start exec entrypoint /toy.py serve /work/db'
expect 2 'disk faults missed them: /work/db.*missed-files' under disk-power-loss-all
expect 0 'outside the volumes.*/work/db' under kill-all --strict # The layer survives a restart.
expect 0 'outside-volumes' "$assay" judge "$store/latest"
describe 'nodes 1' 'variables MAPPED' 'volume data:/wal'
MAPPED=/table expect 2 'missed them: /table \(1' under disk-power-loss-all --strict
MAPPED=/wal/first expect 0 '' under kill-all --strict
seen n1 '.files["/data/first"] == "from the image\n"'
describe 'nodes 1' 'variables ASSERTS'
ASSERTS=yes expect 1 'Failed assertion: "in an image", in n1' under disk-power-loss-all
describe 'nodes 1' 'synced-start no'
expect 1 'cannot restart' under disk-power-loss-all --live-within 3s
describe 'role db' 'after first' 'task first' 'start exit 7'
expect 3 'the task first has failed \(exit status 7\)' run

# ---- Other images ----
describe 'nodes 1'
expect 3 'run: IMAGE=../oci:two assay system fetch' under upgrade --old IMAGE=../oci:two
skopeo copy --quiet oci:oci:two docker-archive:two.tar:toy:2 && gzip -1 two.tar
IMAGE=../two.tar.gz expect 0 '' "$assay" system fetch ./toy
IMAGE=../oci:forgetful expect 0 '' "$assay" system fetch ./toy
expect 0 '' under upgrade --old IMAGE=../two.tar.gz --strict
result '.versions.system | test("^sha256:.*, from sha256:")' test.json
IMAGE=../oci:forgetful expect 1 'lost' under upgrade --old IMAGE=../oci:one
expect 1 '' "$assay" replay "$store/latest" --store "$store"
IMAGE=../two.tar.gz expect 0 '' "$assay" replay "$store/latest" --store "$store"
touch two.tar.gz
IMAGE=../two.tar.gz expect 3 'has changed since it was fetched' run

# ---- A Compose file ----
echo mounted >toy.conf
jq -n --arg conf "$scratch/toy.conf" '
  def server: {image: "../oci:one", expose: ["80"], user: "9:9", command: ["/toy.py", "serve", "/var/link/db"],
    environment: {PORT: "80", HOST: "0.0.0.0", RESOLVE: "n2 db2 second", "node.name": "a $$b"},
    volumes: [{type: "volume", source: "keys", target: "/keys", read_only: true}, {type: "bind", source: $conf, target: "/etc/toy.conf"}],
    depends_on: {keys: {condition: "service_completed_successfully"}}};
  {services: {db1: server, db2: (server + {hostname: "second"}),
    keys: {image: "../oci:one", command: ["-c", "open(\"/out/key\", \"a\").write(\"once\")"], volumes: [{type: "volume", source: "keys", target: "/out"}]},
    check: {image: "../oci:one", command: ["-c", "import socket; socket.create_connection((\"db1\", 80)); print(\"connected\")"],
      depends_on: {db1: {condition: "service_healthy"}}}}}' >compose.json
mv toy old && expect 0 'role db: db1 second' "$assay" system new toy --compose compose.json
cp old/toy.py toy && sed -i 's|python3 client.py|/usr/bin/python3 -S toy.py client|' toy/system
expect 0 '' "$assay" system fetch ./toy
expect 0 '1 disk fault' under disk-power-loss-all
seen n2 '.uid == 9 and .host == "second" and .env.ID == "image" and .env["node.name"] == "a $b" and (.addresses | [.[]] | unique | length) == 1'
seen n2 '.files["/etc/toy.conf"] == "mounted\n" and .files["/keys/key"] == "once"'
grep -qr connected "$store/latest/logs" || fail "the task of setup has not run"
expect 64 'does not match the 2 nodes' run --nodes 3

printf '%s\n' 'client true' 'start false && podman run db' >toy/system
expect 3 "system:2: .*the key 'image'" "$assay" system try ./toy
expect_nothing_left images
finish
