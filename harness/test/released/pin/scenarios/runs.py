"""Pins `assay run` and the files that it stores, for each verdict."""

import json
import os
import shlex
from dataclasses import replace
from xml.etree import ElementTree

from ..facts import Filter, of_documents
from ..session import Session, wait_until
from .systems import CLIENT, describe

# Elections and the mix of operations depend on timing. So does the availability report (`calm`) of a run shorter than 2 s.
# The search for `weaker` has a time budget.
RESULT = Filter(ignore=r'\.story\.events\[\]\.(term|event = "primary")', untyped=r"\.(pass|hints|weaker|faults_on_leader)",
                maps=r"\.per_operation")
BRIEF_RESULT = replace(RESULT, ignore=RESULT.ignore + r"|\.calm\.")
SPLIT_BRAIN = Filter(only=r"^\.(verdict|violation|counterexample|"
                     r"story\.(kind|sentence|rival|answer\.(operation|node|at_ns|term|index)))")
MEMBERS = Filter(only=r"^\.(verdict|run|seed|sentence|command|operations|ok|fail|info|faults) \w")
SUMMARY = Filter(only=r"^\.(verdict|interrupted|run|seed|sentence|error|command|violation) ")
# The names of phases are messages, except for `running`, which marks the start of the load.
EVENTS = Filter(ignore=r"^<(stall|no-primary|phase (?!running>))|^<(role|primary)>\.(role =|before_ns)")
AVAILABILITY = "--time 2s --availability require --availability-response 1h"  # No stall comes near this bound.
SHORT = "--time 1s --final 100ms --seed 1 --client-processes 1 --rate 300 --request-timeout 60s --live-within 60s --json"
PAUSE = {"schedule": 1, "faults": [{"fault": "pause-one", "at_ms": 0, "for_ms": 100}]}
PARTITION = {"schedule": 1, "faults": [{"fault": "partition-one", "at_ms": 0, "for_ms": 100}]}
NEVER = {"schedule": 1, "faults": [{"fault": "pause-one", "at_ms": 3600000, "for_ms": 100}]}
# Starts a master that knows no other member, so that every node becomes a primary.
ISOLATED_MASTER = """#!/usr/bin/env bash
arguments=()
while [ $# -gt 0 ]; do
  if [[ $1 == --member && $2 != "$id"=* ]]; then shift 2; continue; fi
  [ "$1" != --id ] || id=$2
  arguments+=("$1")
  shift
done
exec {master} "${{arguments[@]}}"
"""


def _run(session: Session, case: str, arguments: str, rules: Filter = BRIEF_RESULT, **environment: str) -> str:
    """Pins a run and its result.json, and returns the directory of the run."""
    store = case.replace(" ", "-")
    session.pin(case, "assay run", f"{SHORT} --store {store} {arguments}", rules, **environment)
    session.pin_file(f"result.json: {case}", f"{store}/latest/result.json", rules)
    session.pin_file(f"test.json: {case}", f"{store}/latest/test.json")
    session.pin(case, "assay list", f"--store {store} --json", Filter(only=r"^\.(verdict|state) "))
    return f"{store}/latest"


def _pin_variables(session: Session, scenario: str, path: str) -> None:
    documented = "NAME ID HOST PORT PEER_PORT EXTRA_PORT DATA PEERS OTHERS SELF RUN NODES TIMEOUT".split()
    documented += "ROLE ROLE_ID PEERS_BACK NODES_BACK".split()
    documented += [f"ASSAY_{name}" for name in documented]
    names = {line.partition("=")[0] for line in (session.scratch / path).read_text().splitlines()}
    session.note(scenario, *(f"variable {name}" for name in documented if name in names))


def system_runs(session: Session) -> None:
    session.write("pause.json", json.dumps(PAUSE))
    session.write("partition.json", json.dumps(PARTITION))
    session.write("never.json", json.dumps(NEVER))
    folder = describe(session, "scripted", "start env >$LOG/start.env; exec yes 1<>$LOG/../pulse", "setup env >$LOG/setup.env",
                      f"client env >$LOG/$$.env; mv $LOG/$$.env $LOG/client.env; exec {CLIENT}", "nodes 1",
                      "questions primary digest", "variables ANSWERS")
    system = f"--system {folder} --clients 1 --floor 1"
    session.environment["LOG"] = folder
    os.mkfifo(f"{folder}/../pulse")

    run = _run(session, "valid system", f"{system} --schedule pause.json", ANSWERS="correct", PULSE=f"{folder}/../pulse")
    session.pin_names("files of a valid run of a system", run)
    session.pin_file("requests during a run", "scripted/requests.jsonl", Filter(ignore="^<(read|write)>"))
    for command in ("start", "setup", "client"):
        _pin_variables(session, f"environment of the command {command}", f"scripted/{command}.env")

    run = _run(session, "invalid system", f"{system} --nemesis none --online", ANSWERS="wrong")
    session.pin_names("files of an invalid run", run)
    session.pin("invalid run", "assay explain", run)
    session.pin("invalid run", "assay judge", f"{run} --json", SUMMARY)
    session.pin("a run's events", "assay mask", f"{run}/events.jsonl", Filter(only="^$"))
    session.pin("absent file", "assay mask", "absent")
    session.pin("invalid run", "assay replay", f"{run} --store replayed --json", BRIEF_RESULT)

    _run(session, "vacuous system", f"{system} --schedule never.json", ANSWERS="correct")
    session.pin("fault that cannot be injected", "assay run",
                f"{SHORT} {system} --provider host --schedule partition.json --store owed",
                Filter(only=r"^\.(verdict|faults_owed)\b"), ANSWERS="correct")
    _run(session, "unavailable system", f"{system} --nemesis none {AVAILABILITY}",
         Filter(only=r"^\.(verdict|violation|calm)\b"), ANSWERS="refusing")
    _run(session, "failed system", f"{system} --nemesis none", SUMMARY, ANSWERS="garbage")

    session.environment["ANSWERS"] = "correct"
    events = session.scratch / "interrupted/latest/events.jsonl"
    with session.background("assay run", f"{SHORT} {system} --nemesis none --time 10m --store interrupted", "interrupted",
                            SUMMARY):
        wait_until("the load phase", lambda: events.exists() and '"running"' in events.read_text())
        session.pin("run in progress", "assay list", "--store interrupted --json", Filter(only=r"^\.(verdict|state) "))
    session.pin("interrupted run", "assay list", "--store interrupted --json", Filter(only=r"^\.(verdict|state) "))


def pin_junit(session: Session, scenario: str, path: str) -> None:
    """Pins the elements and attributes of a JUnit report. Warnings depend on the machine."""
    for element in ElementTree.parse(session.scratch / path).iter():
        if element.tag != "system-err":
            session.note(scenario, f"{element.tag} present", *(f"{element.tag}@{key} present" for key in element.attrib))
        if element.tag == "failure":
            session.note(scenario, f"failure@type = {element.get('type')}")


def series(session: Session) -> None:
    """Pins `assay run --seeds` and JUnit reports."""
    folder = describe(session, "scripted", "nodes 1")
    flags = f"{SHORT.replace('--seed 1', '--seeds 1..2')} --system {folder} --clients 1 --floor 1 --nemesis none"
    totals = Filter(only=r"^\.(verdict|sentence|seeds|not_run|invalid|failed|unknown|vacuous|valid|interrupted|runs)\b")
    for case, answers in (("valid", "correct"), ("invalid", "wrong"), ("failed", "garbage")):
        session.pin(f"{case} series", "assay run", f"{flags} --store {case} --junit {case}.xml", totals,
                    ANSWERS=answers, LOG=folder)
        pin_junit(session, f"JUnit report: {case} series", f"{case}.xml")
    session.pin("JUnit report", "assay check", "valid/latest invalid/latest --junit check.xml")
    pin_junit(session, "JUnit report: assay check", "check.xml")


def nodes(session: Session) -> None:
    """Pins roles, external clusters, and the violations that are found in nodes and not in the history."""
    def run(case: str, folder: str, members: str = "") -> None:
        session.pin(case, "assay run", f"{SHORT} --system {folder} --clients 1 --floor 0 --nemesis none --crashes fail",
                    Filter(only=rf"^\.(verdict|violation{members})\b"), ANSWERS="correct", LOG=folder)

    run("roles", describe(session, "roles", "start env >$LOG/$ROLE.env; exec sleep 600", "role front\nrole back"), "|final_read")
    _pin_variables(session, "environment of a node with a role", "roles/front.env")
    for name, value in (("unaddressed", "yes"), ("addressed", "127.0.0.1:1")):
        session.write(f"{name}/system", f"external {value}\nclient exec {CLIENT}\n")
        run(f"external {value}", str(session.scratch / name))
    run("error in a log", describe(session, "log", "nodes 1", "start echo panic; exec sleep 600", "log-errors panic"),
        "|log_errors")
    crash_once = "start [ -e crashed ] || { touch crashed; kill -KILL $$; }; exec sleep 600"
    run("crash", describe(session, "crash", "nodes 1", crash_once), "|crashes")


def master_runs(session: Session) -> None:
    session.write("pause.json", json.dumps(PAUSE))
    master = "--nodes 1 --clients 4 --availability report"
    run = _run(session, "valid master", f"{master} --floor 1 --schedule pause.json --online")
    session.pin_names("files of a valid run of the master", run)
    session.pin_file("events.jsonl", f"{run}/events.jsonl", EVENTS)
    session.pin_file("schedule.json", f"{run}/schedule.json", Filter(ignore=r"\._seen\.|\.primary "))
    session.pin_file("header and faults in a history", f"{run}/history.jsonl", Filter(only=r"^(\.|<\w+ (install|heal))"))
    _run(session, "vacuous master", f"{master} --floor 1000000 --nemesis none {AVAILABILITY}", RESULT)
    _run(session, "failed master", f"{master} --nemesis none --master /bin/false", SUMMARY)
    session.pin("vacuous run", "assay replay", "vacuous-master/latest --store replayed --json", MEMBERS)


def diverged(session: Session) -> None:
    """Pins a run whose replicas differ. `assay run` compares them for 30 s before it gives this verdict."""
    folder = describe(session, "scripted", "nodes 2", "model queue", "questions digest")
    _run(session, "diverged system", f"--system {folder} --clients 2 --floor 1 --nemesis none",
         Filter(only=r"^\.(verdict|replicas|replica_nodes|violation)\b"), ANSWERS="diverged", LOG=folder)


def replay(session: Session) -> None:
    """Replays the run that each release stored."""
    for release in session.releases:
        session.unpack(release / "runs.tar.zst", release.name)
        # A busy machine can make the replay vacuous or miss an availability bound, so its verdict is not pinned.
        result = session.call("assay replay", f"{release.name}/runs/latest --store {release.name}/replayed --json")
        stored = json.loads((session.scratch / release.name / "replayed/latest/result.json").read_text())
        session.note(f"assay replay --json: run stored by {release.name}", f"history {stored['history_verdict']}",
                     f"seed {stored['seed']}", *of_documents(result.documents, MEMBERS), output=result.text)


def split_brain(session: Session) -> None:
    """Pins an invalid run of the master. Each run spends 30 s on comparing the replicas."""
    session.write("pause.json", json.dumps(PAUSE))
    session.write("isolated-master", ISOLATED_MASTER.format(master=shlex.quote(str(session.programs / "assay-master"))))
    (session.scratch / "isolated-master").chmod(0o755)
    run = _run(session, "split brain", f"--nodes 2 --clients 16 --floor 1 --time 3s --schedule pause.json "
               f"--master {session.scratch}/isolated-master", SPLIT_BRAIN)
    session.pin("split brain", "assay shrink", f"{run} --schedule --tries 1 --time-budget 5s --store shrunk --json",
                Filter(ignore=" = "))
