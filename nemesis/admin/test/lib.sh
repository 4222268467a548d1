# Sets up the toy system for the tests of this folder.
source "$(dirname "${BASH_SOURCE[0]}")/../../../harness/test/e2e/lib.sh"
needs namespaces
cp -r "$(dirname "${BASH_SOURCE[0]}")/toy" "$scratch/toy"
cd "$scratch" || exit 1
toy='/usr/bin/python3 -S toy.py'
latest=$store/latest

describe() { printf '%s\n' "start exec $toy serve \${BUILD:-new}" "client $toy client" "log-errors PANIC" "$@" >toy/system; }
describe_members() {
  describe "shared-directory yes" "join exec $toy join new" "add-member $toy add" "remove-member $toy remove" 'peer $NAME' "action-time 2s"
}
entry() { echo "{\"fault\": \"$1\", \"at_ms\": $2, \"for_ms\": 300, \"targets\": [\"${3:-n2}\"]}"; } # FAULT AT_MS [NODE]
run() { "$assay" run --system ./toy --store "$store" --time 2s --final 200ms --clients 6 --client-processes 1 --rate 300 "$@"; }
under() { # ENTRIES [FLAG…]
  echo "{\"schedule\": 1, \"faults\": [$1]}" >faults.json
  run --schedule faults.json "${@:2}"
}

# Checks a jq condition on the last result, in which count(NAME) is the count of a situation.
holds() {
  jq -e "def count(\$name): .situations[] | select(.name == \$name).count; $1" "$latest/result.json" >/dev/null ||
    fail "not $1: $(jq -c '{sentence, faults, crashes}' "$latest/result.json")"
}
