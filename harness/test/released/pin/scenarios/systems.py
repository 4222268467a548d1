"""Pins system descriptions and the client protocol."""

import shlex
import sys

from ..facts import Filter
from ..session import ROOT, STAYS_OPEN, Session

MODELS = ("register", "cas-register", "key-value", "set", "queue", "unordered-queue", "stack", "lock", "fs",
          "at-least-once-queue")
CLIENT = shlex.join([sys.executable, "-IS", str(ROOT / "pin/scripted_client.py")])
# Every key of a description, and every named value of a key. The last line is a control that must be refused.
DESCRIPTION_LINES = (
    "join true", "peer $NAME=$ID:$HOST:$PORT:$PEER_PORT:$EXTRA_PORT", "between ,", "setup true", "snapshots --often",
    "clients 8", "nodes 5", "stop 2s", "room 1M", "disk journal", "disk posix", "processes tree", "processes one",
    "questions primary transfer digest", "variables ONE TWO", "# a comment", "setup true\n  continued",
    "no-such-key 1")
# The keys and values that were released together with `assay doctor`.
LATER_DESCRIPTION_LINES = (
    "bootstrap true", "setup-time 2m", "user root", "user unprivileged", "environment all", "environment prefixed",
    "tmp private", "tmp shared", "needs sh /bin/sh", "external no", "faults partition,pause", "time-scale 2",
    "log-errors panic|fatal", "corrupt wal/*.log snapshots", "client-roles a\nrole a\nnodes 2\nrole b")
# The keys, values and syntax that were released together with `assay system fetch`. The last line is a control.
MODEL_DESCRIPTION_LINES = (
    "shared-directory yes", "shared-directory no", "settle 2s", "consistency linearizable", "consistency stale:2s",
    "consistency writes", "consistency ordered-sequential", "consistency sequential",
    "model list-append\nconsistency read-committed", "client builtin s3\nmodel s3",
    "client builtin s3 http://$HOST:$PORT/bucket\nmodel key-value", "client builtin posix mounts/$NAME\nmodel posix",
    "client builtin etcd\nmodel versioned-key-value", "nodes = 5", "nodes 5 # a comment", 'model "counter"',
    "setup true \\\n  continued", "consistency no-such-level")
# The keys and values that were released together with `assay judge`. The last line is a control.
OPERATOR_DESCRIPTION_LINES = (
    "action compact true", "action compact true\nundo compact true", "add-member true\nremove-member true", "action-time 1m",
    "clock shim", "clock tracer", "synced-start yes", "synced-start no", "model log", "model at-least-once-log",
    "clock no-such-method")


def describe(session: Session, folder: str, *lines: str) -> str:
    """Writes a description that uses the scripted client, and returns its folder. `lines` add or replace keys."""
    keys = {"start": "exec sleep 600", "client": f"exec {CLIENT}"}
    keys.update((key, value) for key, _, value in (line.partition(" ") for line in lines))
    session.write(f"{folder}/system", "".join(f"{key} {value}\n" for key, value in keys.items()))
    return str(session.scratch / folder)


def _pin_description(session: Session, line: str, *others: str) -> None:
    # The store cannot be created: exit code 3 means that the description was accepted, and 64 that it was refused.
    folder = describe(session, "keys", line, *others)
    session.pin(f"description with {line!r}", "assay run", f"--system {folder} --nemesis none --store /dev/null/store")


def _pin_client(session: Session, name: str, lines: list[str], operations: int) -> None:
    folder = describe(session, name, *lines)
    session.pin(f"model {name}", "assay client",
                f"--system {folder} --address 127.0.0.1:1 --clients 1 --operations {operations} "
                f"--request-timeout 60s --history {name}/history.jsonl", Filter(ignore="^<(stats|ready)"), STAYS_OPEN,
                ANSWERS="cycle", MODEL=name, LOG=folder)
    session.pin_file(f"requests to a client of model {name}", f"{name}/requests.jsonl")
    # Only one transaction gets `info`, and its steps are random.
    session.pin_file(f"history of model {name}", f"{name}/history.jsonl",
                     Filter(ignore=r"^<info txn>\.value\[\]\[\]", enumerated=r"\.error"))


def protocol(session: Session) -> None:
    session.pin("shipped systems", "assay system list", "--json")
    session.pin("new folder", "assay system new", "new")
    session.pin_names("files of a new system", "new")
    session.pin("folder exists", "assay system new", "new")
    for command in ("new", "try", "client"):
        session.pin("no arguments", f"assay system {command}")
    for name in ("etcd", "zookeeper"):
        session.pin(f"{name} without requests", "assay system client", name, HOST="127.0.0.1", PORT="1")

    for line in (*DESCRIPTION_LINES, *LATER_DESCRIPTION_LINES, "client builtin etcd", "client builtin zookeeper"):
        model = ["model cas-register"] if "builtin" in line else []
        _pin_description(session, line, *model)

    for name, lines in (*((model, [f"model {model}"]) for model in MODELS), ("multiplexed", ["clients 8"])):
        _pin_client(session, name, lines, 600 if name == "fs" else 120)


def model_protocol(session: Session) -> None:
    """Pins the models, keys and syntax that were released together with `assay system fetch`, and that command."""
    for model in ("counter", "versioned-key-value", "s3", "posix", "list-append"):
        _pin_client(session, model, [f"model {model}"], 600)
    _pin_client(session, "rw-register", ["model rw-register"], 600)
    for line in ("version echo 1.0", "access protected", "access open"):
        _pin_description(session, line)
    for line in OPERATOR_DESCRIPTION_LINES:
        _pin_description(session, line)
    folder = describe(session, "failover")
    session.must("assay client", f"--system {folder} --address 127.0.0.1:1 --address 127.0.0.1:2 --clients 1 --operations 20 "
                 "--request-timeout 60s --history failover.jsonl", STAYS_OPEN, ANSWERS="correct", ANSWERING_NODE="n2", LOG=folder)
    session.pin_file("history of a client that fails over", "failover.jsonl",
                     Filter(only=r"^<ok \w+>\.node ", enumerated=r"\.node"))
    for line in MODEL_DESCRIPTION_LINES:
        _pin_description(session, line)
    session.pin("etcd with versions", "assay system client", "etcd --versions", HOST="127.0.0.1", PORT="1")

    folder = describe(session, "fetched", "needs ${LOG}/server")
    session.pin("no script", "assay system fetch", folder, LOG=folder)
    for case, script in (("script fails", "exit 5"), ("need is missing", "true"), ("ready", "touch server")):
        session.write("fetched/fetch.sh", f"{script}\n")
        session.pin(case, "assay system fetch", folder, LOG=folder)


def folders(session: Session) -> None:
    """Runs the folders that `assay system new` of each release wrote."""
    for release in session.releases:
        if (release / "systems.tar.zst").exists():
            session.unpack(release / "systems.tar.zst", release.name)
            for folder in sorted((session.scratch / release.name / "systems").iterdir()):
                session.pin(f"{folder.name} written by {release.name}", "assay system try", f"{folder} --nodes 1")
    broken = describe(session, "broken")
    session.pin("protocol violation", "assay system try", f"{broken} --nodes 1", ANSWERS="garbage", LOG=broken)


def wrong_answer(session: Session) -> None:
    """Pins a failing `assay system try`, which repeats a wrong read for 10 s."""
    wrong = describe(session, "wrong")
    session.pin("wrong answer", "assay system try", f"{wrong} --nodes 1", ANSWERS="wrong", LOG=wrong)
