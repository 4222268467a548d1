"""Pins the verdicts of stored histories, consistency levels, the flags of the reader, and `--model-command`."""

import json
import shlex
import shutil
import sys
from dataclasses import replace
from pathlib import Path

from ..facts import Filter
from ..session import ROOT, Session

VALUES = (r"^\.(consistency|model_guessed|keys|anomaly|phenomenon|levels\.[a-z-]+|(strongest|unchecked)\[\]|"
          r"weaker\.(writes|stale|ordered_sequential|sequential)|anomalies\[\]\.(anomaly|count))")
# A later build may name or decide what is null here, and may word or omit a warning.
MEMBERS = Filter(ignore=r" null$|^\.warnings\[\]", untyped=r"\.(pass|hints)", enumerated=VALUES)
FINDINGS = replace(MEMBERS, only=r"^\.(verdict|model|consistency|anomaly|phenomenon|strongest|unchecked|cycle)\b\S* = ")
VERDICT = Filter(only=r"^\.(verdict|accepted|model|consistency|operations|state) =", enumerated=r"^\.(operations|consistency)")
PATIENT = "--weaker-budget 60s"  # The default of 2 s could expire on a busy machine.
MODEL = shlex.join([sys.executable, "-IS", str(ROOT / "pin/scripted_model.py")])


def _stored_histories(session: Session, release: Path) -> None:
    """Checks each line of cases.txt, which is a file with its flags."""
    shutil.copytree(release / "histories", session.scratch / release.name)
    for line in (release / "histories/cases.txt").read_text().splitlines():
        case = f"{release.name}/{line}"
        has_proof = not line.startswith(("invariants/", "logs/"))  # Those levels have no certificate.
        proof = "--certificate proof" if has_proof else ""
        code = session.pin(case, "assay check", f"{case} --json --weaker-budget 0 {proof}", FINDINGS).code
        # A refusal must not become a fact, because a later reader may accept more.
        session.require(code in (0, 1) or not session.recording, f"`{case}` is neither valid nor invalid")
        if code == 0 and proof:
            session.pin(case, "assay-verify", f"{case} proof")
    for path in sorted((session.scratch / release.name).glob("*/*.certificate")):
        certificate = path.relative_to(session.scratch)
        session.pin(str(certificate), "assay-verify", f"{certificate.with_suffix('.jsonl')} {certificate}")


def _stored_runs(session: Session, release: Path) -> None:
    session.unpack(release / "model-runs.tar.zst", release.name)
    for store in sorted((session.scratch / release.name / "model-runs").iterdir()):
        case, run = f"{store.name} stored by {release.name}", f"{release.name}/model-runs/{store.name}/latest"
        session.pin(case, "assay list", f"--store {Path(run).parent} --json", VERDICT)
        session.pin(case, "assay check", f"{run} --json --weaker-budget 0", VERDICT)
        session.pin(case, "assay report", run)
        if (store / "latest/certificate").exists():
            session.pin(case, "assay-verify", f"{run}/history.jsonl {run}/certificate --json", VERDICT)
        else:
            session.pin(f"counterexample of {case}", "assay check", f"{run}/counterexample.jsonl --json", VERDICT)


def stored_models(session: Session) -> None:
    for release in session.releases:
        if (release / "histories").exists():
            _stored_histories(session, release)
        if (release / "model-runs.tar.zst").exists():
            _stored_runs(session, release)


def verdicts(session: Session) -> None:
    """Pins all members of each kind of verdict, and the other commands that read the same histories."""
    shutil.copytree(ROOT / "c17f51db/histories", session.scratch, dirs_exist_ok=True)
    for case in ("models/etcd-valid.jsonl", "models/etcd-invalid.jsonl", "models/s3-invalid.jsonl --all",
                 "models/posix-invalid.jsonl", "transactions/valid.jsonl", "transactions/write-skew.jsonl --all",
                 "levels/stale-read.jsonl", "recorders/porcupine.json"):
        session.pin(case, "assay check", f"{case} --json {PATIENT}", MEMBERS)
    for case in ("models/etcd-invalid.jsonl", "models/posix-invalid.jsonl", "transactions/write-skew.jsonl",
                 "levels/stale-read.jsonl --consistency stale:500ms", "recorders/previous.jsonl --returns write=previous"):
        session.pin(case, "assay explain", f"{case} --json", FINDINGS)
        session.pin(case, "assay report", f"{case} --output report.html")
        session.pin(case, "assay shrink", f"{case} --output shrunk.jsonl")
        session.pin(f"shrunk {case}", "assay check", "shrunk.jsonl")
    session.pin("records", "assay export", "recorders/porcupine.json --from records --format lines")
    session.pin("unknown level", "assay check", "levels/stale-read.jsonl --consistency no-such-level")


def model_command(session: Session) -> None:
    for name, balance in (("valid", 70), ("invalid", 71)):
        calls: list[tuple[str, object, dict[str, object]]] = [
            ("deposit", 100, {"type": "ok"}), ("withdraw", 150, {"type": "fail", "error": "insufficient"}),
            ("withdraw", 1, {"type": "fail", "error": "refused"}), ("withdraw", 30, {"type": "info"}),
            ("balance", None, {"type": "ok", "value": balance})]
        session.write(f"{name}.jsonl", "".join(json.dumps({"process": process, "f": function} | line) + "\n"
                                               for process, (function, value, completion) in enumerate(calls)
                                               for line in ({"type": "invoke", "value": value}, completion)))
    model = f"--model-command {shlex.quote(MODEL)} --model-timeout 60s"
    outcome = Filter(only=r"^\.(verdict|operations|error) ")
    for case in ("valid.jsonl", "invalid.jsonl", "invalid.jsonl --initial 1", "invalid.jsonl --consistency writes"):
        session.pin(case, "assay check", f"{case} {model} --json", outcome)
    # Every search must send these requests. It is free to send others.
    session.pin_file("requests to a model", "requests.jsonl", Filter(only=r"^<(ok \w+|(fail|info) withdraw)>"))
    session.pin("own model", "assay explain", f"invalid.jsonl {model}")
    session.pin("own model", "assay report", f"invalid.jsonl {model} --output report.html")
    for command in ("true", "echo {}", "cat"):  # These models exit, omit the initial state, and stay silent.
        session.pin(f"model `{command}`", "assay check",
                    f"valid.jsonl --model-command '{command}' --model-timeout 100ms --json", outcome)
