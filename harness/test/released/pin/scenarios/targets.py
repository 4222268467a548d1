"""Pins runs of `--s3` and `--dir`, fault commands, and runs at a consistency level."""

import json
import runpy
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ..facts import Filter
from ..session import ROOT, Session
from .runs import SHORT
from .systems import CLIENT, describe

RESULT = Filter(only=r"^\.(verdict|history_verdict|violation|consistency|levels|strongest|faults\.command)\b",
                enumerated=r"^\.(consistency|levels\.[a-z-]+|strongest\[\])")
OPTIONS = Filter(only=r"^\.(s3|dirs|inject|heal|leave_out|consistency|settle_ns)\b")
COMMAND = {"schedule": 1, "faults": [{"fault": "command", "at_ms": 0, "for_ms": 100}]}


def _run(session: Session, case: str, arguments: str, rules: Filter = RESULT, **environment: str) -> None:
    store = case.replace(" ", "-")
    session.pin(case, "assay run", f"{SHORT} --floor 1 --store {store} {arguments}", rules, **environment)
    session.pin_file(f"result.json: {case}", f"{store}/latest/result.json", rules)
    session.pin_file(f"test.json: {case}", f"{store}/latest/test.json", OPTIONS)


def _pin_variables(session: Session, scenario: str, path: str, **expected: str) -> None:
    """Pins the variables in the output of `env` whose values begin as expected."""
    file = session.scratch / path
    text = "\n" + file.read_text() if file.exists() else ""
    session.note(scenario, *(f"variable {prefix}{name}" for name, value in expected.items() for prefix in ("", "ASSAY_")
                             if f"\n{prefix}{name}={value}" in text), output=text)


@contextmanager
def _s3_server(session: Session) -> Iterator[Any]:
    module = runpy.run_path(str(ROOT.parents[2] / "systems/clients/s3/test/store.py"))
    session.environment |= module["CREDENTIALS"] | {"S3_BODIES": "small"}
    with module["Store"]() as server:
        try:
            yield server
        finally:
            server.shutdown()


def _corrupt_reads(request: Any, response: object) -> object:
    if request.command == "GET" and request.key.rpartition("/")[2].startswith("k"):
        return 200, "corrupt", {"ETag": '"corrupt"'}
    return response


def _s3(session: Session) -> None:
    with _s3_server(session) as server:
        # A short run on a busy machine may see only one kind of cas succeed, which would make it vacuous.
        flags = f"--s3 {server.url}/folder --leave-out cas"
        _run(session, "valid bucket", flags)
        session.note("bucket after a run", f"objects {len(server.objects)}")
        session.pin("absent bucket", "assay run", f"--s3 {server.url}-absent")
        session.pin("wrong credentials", "assay run", flags, AWS_SECRET_ACCESS_KEY="wrong")
        server.objects.update({f"assay-{number}/k": (b"", {"ETag": '"left"'}) for number in (7, 8)})
        arguments = f"remove {server.url} 7"
        session.pin_result("remove", "assay-s3", arguments, session.call("assay-s3", arguments))
        session.note("assay-s3: remove", f"leaves {','.join(server.objects)}")
        server.override = _corrupt_reads
        _run(session, "invalid bucket", flags)


def _directory(session: Session) -> None:
    mount = session.scratch / "mount"
    mount.mkdir()
    session.write("command.json", json.dumps(COMMAND))
    flags = "--dir mount --dir mount --allow uncompared-mounts --schedule command.json"
    _run(session, "valid directory", f"{flags} --inject 'env >inject.env' --heal 'env >heal.env'")
    session.note("directory after a run", f"entries {len(list(mount.iterdir()))}")
    session.pin_names("logs of a run with fault commands", "valid-directory/latest/logs")
    for command in ("inject", "heal"):
        _pin_variables(session, f"environment of --{command}", f"{command}.env", NAME="n", DIR="")
    _run(session, "failing inject", f"{flags} --inject false --heal true", Filter(only=r"^\.verdict "))
    _run(session, "failing heal", f"{flags} --inject true --heal false", Filter(only=r"^\.verdict "))
    session.pin("absent directory", "assay run", "--dir absent")
    for number in (7, 8):
        session.write(f"mount/assay-{number}/k", "")
    session.pin_result("remove", "assay-posix", "remove 7 mount", session.call("assay-posix", "remove 7 mount"))
    session.note("assay-posix: remove", f"leaves {','.join(path.name for path in mount.iterdir())}")

    session.write("external/system", f"external 127.0.0.1:1\nclient exec {CLIENT}\n")
    _run(session, "external with commands", "--system ./external --clients 1 --schedule command.json --heal true "
         "--inject 'env >external.env' --consistency stale:100ms --settle 100ms", ANSWERS="correct", LOG=str(session.scratch))
    _pin_variables(session, "environment of --inject with an address", "external.env", HOST="127.0.0.1", PORT="1")


def targets(session: Session) -> None:
    _s3(session)
    _directory(session)


def model_runs(session: Session) -> None:
    """Pins runs of transactions with the keys and variables of their description."""
    folder = describe(session, "lists", "model list-append", "nodes 1", "consistency snapshot-isolation", "settle 100ms",
                      "shared-directory yes", "start env >$LOG/start.env; exec sleep 600",
                      f"client env >$LOG/$$.env; mv $LOG/$$.env $LOG/client.env; exec {CLIENT}")
    flags = f"--system {folder} --clients 1 --nemesis none"
    _run(session, "valid transactions", flags, ANSWERS="correct", LOG=folder)
    _pin_variables(session, "environment of a client of transactions", "lists/client.env", LEVEL="snapshot-isolation")
    _pin_variables(session, "environment of a node with a shared directory", "lists/start.env", SHARED="/")
    _run(session, "invalid transactions", f"{flags} --consistency serializable", ANSWERS="wrong", LOG=folder)


def data(session: Session) -> None:
    """Pins the workload `data`. A busy machine may complete no file, so the verdict is not pinned."""
    session.call("assay run", f"{SHORT} --workload data --nodes 1 --clients 4 --floor 1 --nemesis none --availability report")
    session.pin_file("result.json: workload data", "store/latest/result.json", Filter(only=r"^\.data_files\b"))
    session.pin("end of input", "assay data-client", "--address 127.0.0.1:1 --worker 127.0.0.1:1 --request-timeout 100ms",
                Filter(ignore="."))
