#!/usr/bin/python3 -S
"""Replaces `assay run` in e2e-parallel. It injects each requested fault once, and logs itself in the file `calls`.

BUGS has words such as pause:lost, which add a result to the runs that match the pattern. The pattern sees the command, its
faults, and the word `crowded` if another run was alive at the same time.
"""
import fcntl
import json
import os
import re
import signal
import sys
import time

words = [part for word in sys.argv[2:] for part in (word.split("=", 1) if word.startswith("--") else [word])]
flags = dict(zip(words, words[1:]))
faults = re.findall(r"[a-z]+(?:-[a-z]+)+", flags.get("--nemesis", "") + " " + flags.get("--fault-every", ""))
if "--schedule" in flags:
    with open(flags["--schedule"]) as file:
        faults = [entry["fault"] for entry in json.load(file)["faults"]]
run = os.path.abspath(f"{flags.get('--store', 'store')}/db/{os.getpid()}")
held = {"check": "history", "status": "held", "text": "Fine."}
result = {"verdict": "valid", "sentence": "Fine.", "ok": 9, "run": run, "seed": int(flags["--seed"]), "system": "db",
          "command": " ".join(words), "faults": {name: {"installed": 1} for name in faults}, "findings": [held],
          "situations": [{"name": "overlap", "reached": faults == ["pause-one"]}]}
violations = {
    "lost": ("final-read", "lost data"), "dead": ("liveness", "no recovery"), "alarm": ("log", "log error: ALARM"),
    "panic": ("crash", "panic after restart: bad index"), "late": ("crash", "panic after restart: deadline exceeded"),
    "diverged": ("replicas", "diverged replicas"),
    "exit": ("crash", "crash: exit status 1"), "abort": ("crash", "crash: signal 6 (Aborted)")}


def log(event):
    with open("calls", "a+") as calls:
        fcntl.flock(calls, fcntl.LOCK_EX)
        print(event, os.getpid(), flags["--seed"], ",".join(faults), file=calls, flush=True)
        calls.seek(0)
        return [line.split()[:2] for line in calls]


def has_overlapped(events):
    start = events.index(["start", str(os.getpid())])
    before = [event for event, _ in events[:start]]
    return before.count("start") > before.count("end") or any(event == "start" for event, _ in events[start + 1:])


def end():
    os.makedirs(run)
    schedule = {"schedule": 1, "faults": [{"fault": name, "at_ms": 1000, "for_ms": 9} for name in faults]}
    test = {"arguments": ["assay", *sys.argv[1:]], "time_ns": 10**10}
    for name, document in ("result", result), ("schedule", schedule), ("test", test):
        with open(f"{run}/{name}.json", "w") as output:
            json.dump(document, output)
    print(json.dumps(result))
    sys.exit()


def await_peers(count):
    """The first runs wait for each other, so that they overlap however slow the machine is."""
    while sum(event == "start" for event, _ in log("wait")) < count and not signal.sigtimedwait([signal.SIGTERM], 0.02):
        pass


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
log("start")
await_peers(int(os.environ.get("PEERS", "0")))
bugs = [bug.split(":") for bug in os.environ.get("BUGS", "").split()]
early = [name for pattern, name in bugs if re.search(pattern, "_".join(words + faults))]
if "overlap" in early and not any(event == "overlap" for event, _ in log("wait")):  # Its repeat must not wait.
    while not has_overlapped(log("overlap")):
        time.sleep(0.02)
if "hang" in early:
    log("hang")
    signal.sigwait([signal.SIGTERM])
    result |= {"verdict": "unknown", "interrupted": True, "findings": [{"check": "completion", "status": "undecided"}]}
time.sleep(0.02)
text = "_".join(words + faults + ["crowded"] * has_overlapped(log("end")))
for name in [name for pattern, name in bugs if re.search(pattern, text)]:
    if name in violations:
        check, title = violations[name]
        result["findings"].append({"check": check, "status": "violated", "class": title, "text": title})
        result |= {"verdict": "invalid", "sentence": title}
    elif name == "failed":
        result |= {"verdict": None, "ok": 0, "findings": [{"check": "harness", "status": "undecided"}]}
    elif name == "open":
        result["findings"].append({"check": "crash", "status": "undecided", "class": "crash: signal 6"})
    elif name == "waited":
        result["recovery_crowded"] = False
    elif name == "compared":
        result["compared_alone"] = True
    elif name == "slow":
        result["evidence"] = {"longest_failover_ms": 8000 // int(flags.get("--speed", 1))}
    elif name == "withdrawn":
        result["findings"].append({"check": "crash", "status": "undecided", "class": violations["abort"][1], "code": "fast-time",
                                   "text": "Unknown"})
        result |= {"verdict": "unknown", "speed": int(flags["--speed"])}
    elif name == "weak":
        result["consistency"] = "eventual"
if any(name.startswith("crash-point") for name in faults):
    result = {"verdict": "vacuous", "ok": 0, "refused": True, "run": run, "faults_unavailable": {"crash-point": "no FUSE"}}
end()
