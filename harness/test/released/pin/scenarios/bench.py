"""Pins the output of the benchmarks. No measured value is pinned."""

from ..facts import Filter, of_documents
from ..session import Session
from .master import new_node, serving


def bench(session: Session) -> None:
    session.pin("one history", "assay bench checker", "--case hot:2x100 --json")
    session.pin("violation", "assay bench checker", "--case hot:2x100:stale --json")
    session.pin("several seeds", "assay bench checker", "--case nested:2x100:batches --seeds 2 --json")
    brief = "--time 1s --warm-up 10ms --runs 1 --nodes 1 --directory . --json"
    session.pin("closed loop", "assay bench master", f"--case stat:1x1 {brief}")
    session.pin("open loop", "assay bench master", f"--case create:1x1 --rate 100 {brief}")
    session.pin("unusable directory", "assay bench master", f"--case stat:1x1 {brief} --directory /dev/null/data")
    node = new_node(session, 1, "n1")
    with serving(session, node):
        for step in ("create", "probe", "await", "status", "delete"):
            time = "60s" if step == "await" else "1s"
            session.pin(step, "assay bench scale", f"{step} --address {node.address} --files 100 --time {time}")
    # A busy machine can change the verdict of the run, so only the members are pinned.
    compared = session.call("assay compare", "--designs raft --seeds 1..1 --time 5s --nemesis none --json")
    session.note("assay compare --json: with processes", *of_documents(compared.documents, Filter(ignore=" = ")),
                 output=compared.text)
