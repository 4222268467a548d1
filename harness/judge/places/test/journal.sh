# shellcheck shell=bash disable=SC2154 # lib.sh sets the variables.
# Describes journal.py as the system ./toy in the scratch directory. Source it after e2e/lib.sh.
needs namespaces fuse
mkdir "$scratch/toy"
cp "$(dirname "${BASH_SOURCE[0]}")"/{../../verdict/test/felt/toy.py,journal.py} "$scratch/toy"
cd "$scratch" || exit 1
printf '%s\n' "start exec /usr/bin/python3 -S journal.py" "client /usr/bin/python3 -S toy.py client" "nodes 1" \
  "variables BUGS" "log-errors Error" >toy/system

run() {
  "$assay" run --system ./toy --store "$store" --time 3s --final 200ms --live-within 3s --clients 4 --client-processes 1 \
    --request-timeout 1s --rate 400 --floor 10 "$@"
}
