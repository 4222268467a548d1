#!/usr/bin/env bash
# Tests runs with transactions, and the commands that read their histories.
source "$(dirname "$0")/lib.sh"
needs python3
cp -r "$(dirname "$0")/lists" "$scratch"
cd "$scratch" || exit 1
briefly=(--system ./lists --time 2s --final 0s --nemesis none --clients 8 --client-processes 1 --floor 10 --seed 1 --store "$store")
verify=$(dirname "$assay")/assay-verify
run=$store/latest

expect 0 'Strictly serializable: one order' "$assay" run "${briefly[@]}" --online --no-compress
expect 0 '^true$' jq '.online.verdict == "valid" and .final_read.acknowledged > 0 and .strongest == ["strict-serializable"]' "$run/result.json"
expect 0 'accepted.*strictly serializable' "$verify" "$run/history.jsonl" "$run/certificate"

expect 0 'strongest level that holds is strong-snapshot-isolation' "$assay" run "${briefly[@]}" --consistency snapshot-isolation --settle 1ms --no-compress
expect 0 'accepted' "$verify" "$run/history.jsonl" "$run/certificate"
expect 1 'only snapshot isolation' "$verify" --consistency serializable "$run/history.jsonl" "$run/certificate"
expect 1 'invalid: write skew \(G2-item\)' "$assay" check --consistency serializable --counterexample small.jsonl "$run"
expect 1 'invalid: write skew.*; [234] operations.*consistency: serializable' "$assay" check small.jsonl
expect 1 'write skew \(G2-item\): [0-9 ]+ found' "$assay" check --all --consistency strict-serializable "$run"
"$assay" check --json small.jsonl >small.json
expect 0 '^true$' jq '.phenomenon == "G2-item" and .levels["snapshot-isolation"] == "valid" and .levels.serializable == "invalid"
  and ([.cycle[].from] | sort) == ([.cycle[].to] | sort) and (.cycle | length) >= 2' small.json
expect 0 '' "$assay" export "$run" --output all.edn
expect 0 ':type :fail.*:value \[.*\[:append "' cat all.edn
expect 1 'write skew' "$assay" check all.edn

expect 1 'Not strictly serializable: write skew \(G2-item\)' env PROVIDES=snapshot-isolation "$assay" run "${briefly[@]}"
expect 0 '<div id="cycle"><svg' cat "$run/report.html"
# A stale read is serializable, so only the final read can show this.
expect 1 'final read lacks [1-9][0-9 ]* of' env LOSES=yes "$assay" run "${briefly[@]}" --consistency serializable --settle 1ms
expect 64 'not defined for transactions' "$assay" run "${briefly[@]}" --consistency writes
expect 64 'several meanings' "$assay" run "${briefly[@]}" --consistency repeatable-read
expect 0 'right.*\[1, 2\]' "$assay" system try ./lists

# Keys are text, and a file without invocations keeps its failed transactions.
cat >bare.edn <<'END'
{:process 0 :type :ok :value [[:append "<b>" 1] [:r :y []]]}
{:process 1 :type :ok :value [[:append :y 1] [:r "<b>" []]]}
END
expect 0 '' "$assay" report bare.edn --output bare.html
expect 0 'read key &quot;&lt;b&gt;&quot; and did not see' cat bare.html
echo '{:process 2 :type :fail :value [[:append :z 1]]} {:process 2 :type :ok :value [[:r :z [1]]]}' >>bare.edn
expect 1 'dirty read \(G1a\)' "$assay" check bare.edn --counterexample small.jsonl
expect 1 'dirty read \(G1a\)' "$assay" check small.jsonl

# An export says what it makes up.
echo '{:type :ok :value [[:append :x 1]]}' >alone.edn
expect 0 'line 1 has no process' "$assay" export alone.edn
expect 0 'no processes.*--member NAME=process' "$assay" check alone.edn
echo '{:type :ok :value [[:r :x #{1}]]}' >>alone.edn
expect 0 'set in line 2 becomes a sorted list' "$assay" export alone.edn
printf '[0 :%s :%s %s]\n' invoke enqueue 2 ok enqueue 2 invoke enqueue 1 ok enqueue 1 invoke flush nil ok flush '#{2 1}' >queue.edn
expect 3 'line 6: a drain returned a set' "$assay" check queue.edn --model queue --function flush=drain
expect_nothing_left "after the runs"
finish
