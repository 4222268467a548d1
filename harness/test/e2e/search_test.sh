#!/usr/bin/env bash
# Tests how a search groups, shrinks and judges the results of its runs.
source "$(dirname "$0")/lib.sh"
needs namespaces fuse # A search asks the machine for its faults before the first run.
cd "$scratch" || exit 1
ln -s "$ASSAY_BIN/../lib" lib

# A search executes the `assay` in its own directory. This stub injects each requested fault once, except crash
# points. BUGS has words such as pause:lost, which add a result to the runs whose command or faults match the pattern.
mkdir bin 'my db'
cp "$assay" bin/search
printf 'start true\nclient true\nmodel register\nfaults kill-all,pause-one,partition-one,stop-one\n' >'my db/system'
cat >bin/assay <<'END'
#!/usr/bin/python3 -S
import json, os, re, sys, time
words = [part for word in sys.argv[2:] for part in (word.split("=", 1) if word.startswith("--") else [word])]
flags = dict(zip(words, words[1:]))
faults = re.findall(r"[a-z]+(?:-[a-z]+)+", flags.get("--nemesis", "") + " " + flags.get("--fault-every", ""))
if "--schedule" in flags:
    faults = [entry["fault"] for entry in json.load(open(flags["--schedule"]))["faults"]]
run = os.path.abspath(f"store/my-db/{os.getpid()}")
result = {"verdict": "valid", "history_verdict": "valid", "sentence": "<b>", "ok": 9, "run": run, "seed": int(flags["--seed"]),
          "command": " ".join(words), "faults": {name: {"installed": 1} for name in faults},
          "situations": [{"name": "overlap", "reached": "pause-one" in faults}, {"name": "failover", "reached": False}]}
results = {
    "lost": {"verdict": "invalid", "violation": "history", "final_read": {"lost": 1}},
    "alarm": {"verdict": "invalid", "violation": "log", "log_errors": [{"messages": ["ALARM late"]}]},
    "alarms": {"verdict": "invalid", "violation": "log", "log_errors": [
        {"messages": ["ALARM late", "ALARM lost"], "details": {"ALARM lost": {"words": ["level ALARM msg lost"]}}}]},
    "dead": {"verdict": "invalid", "violation": "liveness", "liveness": "not live"},
    "vacuous": {"verdict": "vacuous", "situations": [{"name": "final-read", "reached": False, "essential": True}]},
    "silent": {"longest_gap_ms": 9000},
    "unread": {"final_read": {"items": 5, "unread": 5}},
    "exits": {"crashes": {"nodes": [{"fault": "pause-one"}]}},
    "segfault": {"verdict": "invalid", "violation": "crash", "crashes": {"nodes": [{"node": "n1", "reason": "signal 11"}]}},
    "down": {"not_recovered": [{"node": "n1", "state": "crashing"}]},
    "undecided": {"history_verdict": "unknown"},
    "duplicate": {"findings": [{"check": "log", "status": "violated", "class": "log error: ALARM late"},
                               {"check": "ids", "status": "violated", "class": "duplicate id"}]},
    "locks": {"findings": [{"check": "history", "status": "held"}, {"status": "caveat", "class": "locks", "text": "Unchecked."}]},
    "unstartable": {"verdict": None, "findings": [{"check": name, "status": "undecided"} for name in ("harness", "crash")]},
    "full": {"verdict": None, "out_of_space": True},
    "slow": {},
    "idle": {"faults": {name: {"installed": 3, "no_effect": 3, "reasons": ["the signal missed"]} for name in faults}},
    "failed": {"verdict": None, "ok": 0},
    "refused": {"verdict": "vacuous", "ok": 0, "faults": {}, "faults_unavailable": {"partition-one": "no namespaces"}}}
for pattern, name in (bug.split(":") for bug in os.environ["BUGS"].split()):
    if re.search(pattern, "_".join(words + faults)):
        time.sleep(1.1 * (name == "slow"))
        result |= results[name] if name in results else os.kill(os.getppid(), int(name)) or {}
if any(name.startswith("crash-point") for name in faults):
    result = {"verdict": "vacuous", "ok": 0, "run": run, "faults_unavailable": {"crash-point": "no FUSE"}}
os.makedirs(run)
schedule = {"schedule": 1, "faults": [{"fault": name, "at_ms": 1000, "for_ms": 9} for name in faults]}
for name, document in ("result", result), ("schedule", schedule), ("test", {"arguments": ["assay", *sys.argv[1:]], "time_ns": 10**10}):
    json.dump(document, open(f"{run}/{name}.json", "w"))
print(json.dumps(result))
END
chmod +x bin/assay
summary=store/search-my-db.json once=(--seeds 1 --allow missed-faults)

given() { # BUGS CODE TEXT ARGUMENTS…
  rm -rf store
  BUGS=$1 expect "$2" "$3" bin/search run --system './my db' --for 1h --seeds 1..14 --jobs 1 --junit junit.xml "${@:4}"
  if grep -qE '<(failure|error)' junit.xml; then [ "$2" -ne 0 ]; else [ "$2" -eq 0 ]; fi || fail "JUnit disagrees for: $*"
}
findings() { expect 0 "^$1\$" jq -r '[.findings[] | "\(if .known then "known" else "new" end) \(.class) \(.faults | join("+"))"] | join("; ")' $summary; }
mark() { eval "$(jq -r '.findings[0].mark' $summary)"; }

given '' 0 '^No new finding in 14 runs: 14 valid\.$' --require overlap,fault:kill
expect 0 '^No crash point was tested. Not exercised in any run: failover\. Not selected: power-loss, link' jq -r .advice $summary
[ "$(ls store/my-db | wc -l)" -eq 3 ] || fail "the search did not keep three valid runs"
given '' 2 'require failover was not met' --require failover --seeds 1

# Each kind has a turn before any has a second, in an order that depends on the seed.
for seed in 1 2 3 4 5 6; do
  given '' 0 'in 4 runs: 4 valid' --seeds $seed..$((seed + 3))
  jq -r '.runs[0].command | capture("--nemesis (?<name>[a-z]+)").name' $summary >>firsts
done
[ "$(sort -u firsts | wc -l)" -gt 2 ] || fail "searches began with: $(cat firsts)"
given '' 2 'Inconclusive: the search ended before it had tested [a-z]+; widen --seeds' --seeds 1..3
given '.:slow' 2 'Inconclusive: the search ended before it had tested .*; --for [0-9]+s would do' --for 1s
given '' 0 '1 of 6 faults took effect\.$' "${once[@]}"
given 'pause-one:idle' 2 'no fault of the kind pause took effect in a conclusive run .the signal missed'
given 'pause-one:idle' 0 'No new finding' --allow fault:pause
given 'seed_1_:idle' 0 'No new finding'

# Two bugs of one class, and a third that occurs only beside the first.
bugs='kill:alarm kill:lost pause:lost'
given "$bugs" 1 'no fault removed; it recurred in 5 of 5 replays'
findings 'new lost data kill; new log error: ALARM late kill; new lost data pause'
expect 0 '^0$' jq '[.findings[].command | select(test("schedule-tried"))] | length' $summary
expect 0 '^3$' xmllint --xpath 'count(//failure)' junit.xml
mark
given "$bugs" 1 '1 new finding in 1 run: 1 invalid' --stop-at-first
findings 'new log error: ALARM late kill; known lost data kill'
mark
given "$bugs" 1 '^New finding.*lost data .pause' --stop-at-first
mark
given "$bugs" 0 'recurred: 3 of 3. Known findings may hide others under: kill, pause\.'
given '' 0 '^Known finding, in 0 runs: lost data .kill' "${once[@]}"
given 'stop-one:lost' 1 '^New finding.*lost data .stop'

# One new finding fits a screen of 24 by 80, even beside known ones. JUnit and --verbose keep the rest.
brief=$(BUGS='.:locks stop-one:lost' bin/search run --system './my db' --for 1h --seeds 1..14 --jobs 1 --junit junit.xml |
  sed -n '/^situation\|finding, in /,$p')
[ "$(fold -w 80 <<<"$brief" | wc -l)" -lt 24 ] || fail "the summary is too long: $brief"
expect 0 '^  under    stop-one$' echo "$brief"
expect 0 '^notes    locks$' echo "$brief"
expect 0 'values tested' cat junit.xml
given 'stop-one:lost' 1 'values tested' --verbose

given '.:vacuous .:alarm' 2 'more than a fifth' --seeds 1..2
given '.:undecided .:alarm' 2 '^Gap in 2 runs' --seeds 1..2
given '.:alarm .:duplicate' 1 "replay .* --class 'duplicate id'" --seeds 1
given 'nodes_5:alarm nodes_5:dead' 0 'Not tested with another cluster size'
given '.:alarms' 1 '^New finding.*ALARM lost' --seeds 1
mkdir mine
known() { jq -n "{finding: $2, class: \"log error: $3\", faults: []}" >"$1/mine.json"; }
known 'my db/known' 1 'level ALARM msg lost'
given '.:alarms' 0 '^  absorbed ALARM lost$' "${once[@]}"
known 'my db/known' 2 'level ALARM msg lost'
given '.:alarms' 1 '^New finding.*ALARM lost' --seeds 1
known mine 2 'ALARM *'
given '.:alarms' 0 'with several messages: 1' "${once[@]}" --known mine
expect 0 '^1 ALARM late,ALARM lost$' jq -r '.findings[] | "\(.count) \(.messages | keys | join(","))"' $summary
echo '{"finding": 1, "class": "no recovery", "faults": []}' >'my db/known/mine.json'
given '.:vacuous .:dead' 0 'No run was valid' "${once[@]}"
given '.:undecided .:dead' 2 'more than a fifth' --seeds 1
for mistake in 'del(.faults)' '.faults = ["kil"]' '.faults = "kill"' '.class = "loss"' '.finding = 2' '.fault = []'; do
  jq -n "{finding: 1, class: \"lost data\", faults: []} | $mistake" >'my db/known/mine.json'
  given '' 64 'known/mine.json'
done
rm -r 'my db/known'
given '' 64 'nowhere' --known nowhere

# A known loss under kills covers one under a power loss only if kills alone lose data too.
echo '{"finding": 1, "class": "lost data", "faults": ["kill"]}' >mine/mine.json
power=(--known mine --nemesis disk-power-loss-all --seeds 1..2)
given 'power-loss:lost' 1 '^New finding.*lost data .power-loss' "${power[@]}"
given 'power-loss:lost kill-all:lost' 0 'known finding under kills also covered lost data under a power loss' "${power[@]}"

given '' 0 'No failover was seen.*Episodes without a run: isolation' --verbose "${once[@]}"
given 'clock-strobe:lost' 1 '^New finding.*lost data' --nemesis survivable,clock-strobe
cp -r 'my db' two
sed -i 's/register/key-value counter/' two/system
given 'workload_counter:lost' 1 'again .*--workload counter' --system ./two --seeds 1..2

given '.:lost' 1 '1 new finding in 3 runs' --seeds 1..3
findings 'new lost data '

given 'seed_2_:vacuous' 0 '1 vacuous, 13 valid'
given 'seed_[246]_:vacuous' 2 'more than a fifth'
given 'seed_[15]_:vacuous' 2 'most runs with the fault kill-all' --seeds 1..10
given '.:failed' 3 'in 1 run: 1 failed'
given 'seed_9_:full' 3 'ran out of disk space'
given 'nodes_5:full' 3 'ran out of disk space'
given 'seed_[2-9]:failed' 3 'five runs in a row'
given 'nodes_5:dead' 0 'Not tested with another cluster size'
given 'nodes_5:segfault nodes_5:dead nodes_5:down' 1 '^New finding.*crash: signal 11'
findings 'new crash: signal 11 '
given 'nodes_5:vacuous nodes_5:segfault' 1 '^New finding.*crash: signal 11'
given 'nodes_5:unstartable' 2 'Inconclusive: a node crashed in'
given '.:locks' 0 '^Note in 4 runs, such as seed 1: Unchecked\.$' --seeds 1..4
expect 0 '^locks$' jq -r '.caveats[].name' $summary
many=(--nemesis pause-one --seeds 1..20)
given 'clients_48:dead' 0 'Not tested with many clients' "${many[@]}"
given 'clients_48:dead clients_48:silent' 1 'New finding.*no recovery' "${many[@]}"
given 'clients_48:vacuous clients_48:unread' 2 'stopped serving.*could not be read' "${many[@]}"
given 'seed_1_:vacuous .:slow' 2 'in 1 run.*more than a fifth' --for 1s
given '.:exits' 0 '^Note in 1 run.*during or after pause-one' "${once[@]}"
given 'nodes_5:lost' 1 'again .*--nodes 5'
given 'partition:refused' 2 'cannot be injected'
given 'nemesis_partition:refused' 0 'Cannot be injected: partition' --allow fault:partition
given 'partition:refused' 2 'partition-one: no namespaces' --nemesis partition-one,kill-all
given 'partition:refused' 2 'none of the faults can be injected' --nemesis partition-one --allow unavailable-faults

given 'seed_2_:15' 2 'interrupted'
given 'kill:lost seed_2_:15' 1 '1 new finding.*interrupted'
given 'kill:lost seed_2_:9' 137 ''
findings 'new lost data kill'
expect 0 '^1 1$' xmllint --xpath 'concat(count(//failure), " ", //testsuite/@failures)' junit.xml

# Another search in the same store leaves that summary alone.
first=$(jq -r .file $summary)
BUGS='' expect 0 '^summary  store/searches/' bin/search run --system './my db' --for 1h "${once[@]}"
expect 0 '^invalid,valid,valid$' jq -rs 'map(.verdict) | join(",")' "$first" "$(jq -r .file $summary)" $summary
finish
