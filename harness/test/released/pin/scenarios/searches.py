"""Pins searches, known findings, packs and `assay replay --confirm`, both new ones and those that a release stored."""

import json
import os
import shutil

from ..facts import Filter, missing, of_documents
from ..session import Session
from .runs import PAUSE, pin_junit
from .systems import describe

# With these settings a search varies nothing, so it makes one run and no trial.
SEARCH = ("--for 2m --seeds 1..1 --nodes 1 --clients 1 --rate 300 --time 1s --final 100ms --floor 1 "
          "--request-timeout 10s --nemesis none")
SUMMARY = Filter(untyped=r"\.(seconds|shrunk\.recurred|shrunk\.tries)", ignore=r"^\.faults_unavailable\W\S",
                 enumerated=r"^\.findings\[\]\.(class|known)")
CONFIRMATION = Filter(only=r"^\.(fixed|risk|assumed_rate|tries_needed|class|recurred|tries) ", enumerated=r"^\.fixed")


def _search(session: Session, case: str, folder: str, answers: str, flags: str = "") -> str:
    """Pins a search and its reports, and returns its store."""
    store = case.replace(" ", "-")
    session.pin(case, "assay run", f"{SEARCH} --system {folder} --store {store} --junit {store}.xml --json {flags}",
                Filter(only=r"^\.findings array"), ANSWERS=answers, LOG=folder)
    session.pin_file(f"summary: {case}", f"{store}/search-scripted.json", SUMMARY)
    pin_junit(session, f"JUnit report: {case}", f"{store}.xml")
    return store


def _shards(session: Session, folder: str) -> None:
    """Pins a search that is divided into shards, and their merge."""
    for shard in (1, 2):
        search = SEARCH.replace("--seeds 1..1", "--seeds 1..2")
        session.pin("shard", "assay run", f"{search} --system {folder} --shard {shard}/2 --store shard-{shard}",
                    ANSWERS="correct", LOG=folder)
    session.pin("all shards", "assay merge", "shard-1 shard-2 --json", SUMMARY)
    session.pin("missing shard", "assay merge", "shard-1")


def _known_log_error(session: Session) -> None:
    """Pins a known finding of version 2, whose class is a pattern of a message."""
    folder = describe(session, "logging", "nodes 1", "start echo ERROR cannot sync table users; exec sleep 600",
                      "log-errors ERROR")
    search = f"{SEARCH} --system {folder} --store logging-store"
    session.pin("new log error", "assay run", search, ANSWERS="correct", LOG=folder)
    session.write("patterns/a.json", '{"finding": 2, "class": "log error: ERROR cannot sync table *", "faults": []}')
    session.pin("known log error", "assay run", f"{search} --known patterns", ANSWERS="correct", LOG=folder)


def searches(session: Session) -> None:
    folder = describe(session, "scripted", "nodes 1", "version echo 1.0", "access open")
    _search(session, "valid search", folder, "correct")
    _shards(session, folder)
    _known_log_error(session)
    run = _search(session, "new finding", folder, "wrong") + "/latest"
    session.pin_file("finding.json", f"{run}/finding.json", Filter(enumerated=r"^\.(finding|class)"))
    (session.scratch / "scripted/known").mkdir()
    shutil.copy(session.scratch / run / "finding.json", session.scratch / "scripted/known")
    _search(session, "known finding", folder, "wrong")
    session.write("malformed/a.json", '{"finding": 1}')
    session.pin("malformed known finding", "assay run", f"{SEARCH} --system {folder} --known malformed")
    for case, answers, flags in (("recurs", "wrong", ""), ("too few tries", "correct", "--tries 1")):
        session.pin(case, "assay replay", f"{run} --confirm {flags} --json", CONFIRMATION, ANSWERS=answers, LOG=folder)

    session.write("pause.json", json.dumps(PAUSE))
    pulse = str(session.scratch / "pulse")
    os.mkfifo(pulse)
    folder = describe(session, "scripted", "nodes 1", "start exec yes 1<>$PULSE")
    for situation in ("fault:pause", "restart-read", "no-such-situation"):  # A pause restarts no node.
        session.pin(f"--require {situation}", "assay run",
                    f"--system {folder} --clients 1 --time 1s --final 100ms --floor 1 --rate 300 --request-timeout 10s "
                    f"--schedule pause.json --require {situation}", ANSWERS="correct", LOG=folder, PULSE=pulse)


def stored_searches(session: Session) -> None:
    """Repeats each stored search, whose finding is marked as known, and replays the pack of that finding."""
    session.environment |= {"ANSWERS": "wrong", "LOG": str(session.scratch)}
    for release in session.releases:
        if not (release / "search.tar.zst").exists():
            continue
        case, top = f"search stored by {release.name}", f"{release.name}/search"
        session.unpack(release / "search.tar.zst", release.name)
        session.pin(case, "assay list", f"--store {top}/store --json", Filter(only=r"^\.(verdict|state) "))
        summary = session.scratch / top / "store/search-scripted.json"
        stored = of_documents([json.loads(summary.read_text())], SUMMARY)
        search = f"{SEARCH} --system ./{top}/scripted --store {top}/store"
        if release.name != "2c83d4f7":  # Its runs have no evidence.json.
            session.pin(case, "assay judge", f"{top}/store/latest --json", Filter(only=r"^\.(verdict|violation) "))
            session.pin(f"continued {case}", "assay run", f"{search}-continued --continue {summary}")
        session.pin(case, "assay run", search)
        lost = missing(stored, of_documents([json.loads(summary.read_text())], SUMMARY))
        session.require(not lost, f"the summary differs from that of the {case}: {lost}")
        session.pin(f"known finding stored by {release.name}", "assay run", f"{search} --known {top}/known")

        case = f"pack stored by {release.name}"
        session.unpack(release / "pack.tar.zst", f"{release.name}/pack")
        [run] = (session.scratch / release.name / "pack").iterdir()
        for command in ("check", "explain", "report"):
            session.pin(case, f"assay {command}", str(run))
        session.pin(f"untrusted {case}", "assay replay", str(run))
        session.pin(case, "assay replay", f"{run} --trust --confirm --json", CONFIRMATION)
