"""Pins `assay sim`, `assay compare` and the files that they store. The simulator is deterministic."""

from ..facts import Filter
from ..session import Session, wait_until

# A journal without a fence loses writes, so the simulator finds failures in a build without defects.
UNFENCED = "--journal shared --fence none"
COUNTED = Filter(only=r"^\.(verdict|seeds|corpus\.(plans|replayed|damaged)) =", enumerated=r"^\.(seeds|corpus\.\w+)")


def _stored(session: Session) -> None:
    for release in session.releases:
        if (release / "sim.tar.zst").exists():
            session.unpack(release / "sim.tar.zst", release.name)
            session.pin(f"corpus stored by {release.name}", "assay sim", f"--corpus {release.name}/sim/corpus --runs 0 --json",
                        COUNTED)
            session.pin(f"part stored by {release.name}", "assay sim", f"--merge {release.name}/sim/a.json --json",
                        Filter(enumerated=r"^\.(seeds|digest|operations|transitions|faults\.[a-z-]+)"))


def simulator(session: Session) -> None:
    session.pin("valid seeds", "assay sim", "--seeds 1..30 --jobs 1 --json")
    session.pin("one seed", "assay sim", "--seed 1 --digest --json")
    session.pin("nothing to run", "assay sim", "--corpus empty --runs 0 --json")
    session.pin("empty range", "assay sim", "--seeds 2..1")
    session.pin("absent plan", "assay sim", "--plan absent.json")
    session.pin("release build", "assay bugs")
    session.pin("part", "assay sim", "--seeds 1..3 --jobs 1 --part part.json")
    session.pin_file("part file", "part.json")
    session.pin("guided search", "assay sim", "--corpus corpus --runs 20 --jobs 1 --json", Filter(maps=r"\.faults"))
    session.pin("minimised corpus", "assay sim", "--corpus corpus --minimise --jobs 1 --json", Filter(maps=r"\.faults"))
    with session.background("assay sim", "--corpus endless --time-budget 10m --jobs 1 --json", "interrupted",
                            Filter(only=r"^\.(verdict|interrupted) ")):
        wait_until("a plan in the corpus", lambda: any((session.scratch / "endless").glob("*.json")))
    failed = session.pin("failing seeds", "assay sim",
                         f"--seeds 1..12 {UNFENCED} --jobs 1 --details 12 --shrink-runs 2 --store failed --json")
    # The facts of all failing seeds are merged, so that no particular seed has to fail.
    for seed in sorted((session.scratch / "failed/sim").glob("*")):
        session.pin_names("files of a failing seed", seed)
        for name in ("result.json", "plan.json", "events.jsonl"):
            session.pin_file(f"{name} of a failing seed", seed / name)
        session.pin_file("history.jsonl of a failing seed", seed / "history.jsonl", Filter(only=r"^\.|^<\w+ stat>"))
    session.pin("saved plan", "assay sim", f"--plan failed/sim/{failed.documents[0]['seed']}/plan.json {UNFENCED} --details 0")
    session.pin("unusable store", "assay sim", f"--seeds 1..12 {UNFENCED} --stop-at-first --no-shrink --store /dev/null/store")
    session.pin("expected outcome", "assay compare", "--no-processes --designs raft --seeds 1..2 --json")
    session.pin("unexpected outcome", "assay compare", "--no-processes --designs names --seeds 1..1 --json")
    session.pin("violation", "assay compare", "--no-processes --designs names --seeds 7..7 --json")
    _stored(session)
