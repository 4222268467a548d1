"""Pins the commands that work on history files and on stored runs. They need no cluster."""

import json
import shutil

from ..facts import Filter, parse
from ..session import ROOT, Session, wait_until

# The checker is free to choose how it reaches a verdict. `weaker` depends on a time budget; the group `verdicts` pins it.
CHECKED = Filter(untyped=r"\.(pass|hints|weaker)")


def _history(model: str, *operations: tuple[str, object, object]) -> str:
    """Returns a sequential history. Each operation is a function, its argument and its result."""
    lines: list[object] = [{"history": 1, "model": model}]
    for number, (function, argument, result) in enumerate(operations, 1):
        common = {"process": number, "f": function} | ({"op": number} if function == "create" else {})
        lines.append({"time": 20 * number, "type": "invoke", "value": argument} | common)
        lines.append({"time": 20 * number + 10, "type": "ok", "value": result} | common)
    return "".join(json.dumps(line) + "\n" for line in lines)


def _files(session: Session) -> None:
    create = ("create", {"path": "/a"}, {"creator": 1})
    session.write("valid.jsonl", _history("fs", create, ("exists", {"path": "/a"}, {"exists": True})))
    session.write("invalid.jsonl", _history("fs", create, ("exists", {"path": "/a"}, {"exists": False})))
    session.write("valid-register.jsonl", _history("register", ("write", 1, 1), ("read", None, 1)))
    session.write("invalid-register.jsonl", _history("register", ("write", 1, 1), ("write", 2, 2), ("read", None, 1)))
    session.write("empty.jsonl", _history("fs"))
    session.write("malformed.jsonl", _history("fs") + '{"time": }\n')
    for name in ("valid", "invalid", "valid-register", "invalid-register", "empty", "malformed", "absent"):
        file = f"{name}.jsonl"
        session.pin(name, "assay check", f"{file} --json --certificate {name}.proof --counterexample {name}.small", CHECKED)
        session.pin(name, "assay explain", file)
        session.pin(name, "assay explain", f"{file} --json", CHECKED)
        session.pin(name, "assay shrink", f"{file} --json --output {name}.shrunk", CHECKED)
        session.pin(name, "assay report", f"{file} --json --output {name}.html")
    session.pin("several files", "assay check", "valid.jsonl invalid.jsonl")
    session.pin_file("counterexample file", "invalid.small")
    session.pin_file("shrunk history", "invalid.shrunk")
    session.must("assay bench checker", "--case hot:64x10k:5% --history hard.jsonl")
    session.pin("budget exhausted", "assay check", "hard.jsonl --json --time-budget 1ms",
                Filter(only=r"^\.(verdict|file|operations) "))

    session.write("empty.proof", "")
    for case, files in (("accepted", "valid.jsonl valid.proof"), ("refused", "invalid.jsonl valid.proof"),
                        ("register", "valid-register.jsonl valid-register.proof"), ("empty", "empty.jsonl empty.proof"),
                        ("absent", "absent.jsonl valid.proof"), ("no arguments", "")):
        session.pin(case, "assay-verify", f"{files} --json")

    for form in ("edn", "elle", "lines"):
        session.pin(form, "assay export", f"valid-register.jsonl --format {form} --output exported.{form}")
        session.pin(f"exported as {form}", "assay check", f"exported.{form} --format {form}")
    session.pin_file("history exported as elle", "exported.elle")
    session.pin("absent", "assay export", "absent.jsonl")
    session.pin("valid", "assay follow", "valid.jsonl")
    session.pin("invalid", "assay follow", "invalid.jsonl", stdin="written 0 100\n")
    for command in ("check", "explain", "export", "shrink", "report", "follow", "pack", "replay"):
        session.pin("no arguments", f"assay {command}")


def _store(session: Session) -> None:
    session.unpack(ROOT / "6991645/runs.tar.zst", ".")
    run = (session.scratch / "runs/latest").resolve()
    session.pin("finished run", "assay list", "--store runs --json")
    session.pin("run", "assay report", "runs/latest --json")
    session.pin("run", "assay pack", "runs/latest --output packed.tar.zst --json")
    session.pin("output exists", "assay pack", "runs/latest --output packed.tar.zst --json")
    for command in ("pack", "replay", "report"):
        session.pin("absent run", f"assay {command}", "absent --store runs --json")
    session.pin("plain history", "assay compress", "--store runs --json")
    session.pin("absent run", "assay compress", "absent --store runs --json")
    with session.background("assay serve", "--store runs --listen 127.0.0.1:0 --json", "stopped") as out:
        wait_until("the address of assay serve", lambda: parse(out.read_text()))
    session.pin("unreadable store", "assay serve", "--store /dev/null/store --listen 127.0.0.1:0")
    for state, lost in (("unfinished", "result.json"), ("damaged", "test.json")):
        copy = session.scratch / state / run.parent.name / run.name
        shutil.copytree(run, copy, ignore=shutil.ignore_patterns(lost))
        session.pin(f"{state} run", "assay list", f"--store {state} --json")
    session.pin("no condition", "assay prune", "--store runs")
    session.pin("dry run", "assay prune", "--store runs --verdict valid --dry-run --json")
    session.pin("removal", "assay prune", "--store runs --keep 0 --json")


def _stored_runs(session: Session) -> None:
    """Opens the run that each release stored."""
    counts = Filter(only=r"^\.(verdict|operations|seed|accepted) =", enumerated=r"^\.(operations|seed)")
    for release in session.releases:
        store, case = f"{release.name}/runs", f"run stored by {release.name}"
        run = f"{store}/latest"
        proof = f"{run}/history.jsonl {run}/certificate --json"
        session.unpack(release / "runs.tar.zst", release.name)
        session.pin(case, "assay list", f"--store {store} --json", counts)
        session.pin(case, "assay check", f"{run} --json", counts)
        session.pin(case, "assay-verify", proof, counts)
        session.pin(case, "assay report", run)
        session.pin(case, "assay pack", f"{run} --output {release.name}.tar.zst")
        session.pin(case, "assay export", f"{run}/history.jsonl --format edn --output {release.name}.edn")
        if not session.recording:
            before = session.must("assay export", f"{run} --format lines").stdout
            session.must("assay compress", f"--store {store}")
            session.must("assay-verify", proof)
            plain = (session.scratch / run / "history.jsonl").exists()
            session.require(not plain and session.must("assay export", f"{run} --format lines").stdout == before,
                            f"compression did not preserve the history of the {case}")


def histories(session: Session) -> None:
    _files(session)
    _store(session)
    _stored_runs(session)
    session.pin("all faults", "assay nemesis list", "--json")
    session.pin("absent directory", "assay agent", f"--pack {session.scratch}/absent")
    session.pin("unknown command", "assay", "no-such-command")
