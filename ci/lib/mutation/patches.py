"""Tests defects that are patches, and reports the first simulator seed that finds each."""
import json
import math
import re
import shlex
import shutil
import statistics
from pathlib import Path
from typing import Sequence

from . import errors
from .results import Record, Results
from .sandbox import Limits
from .simulator import Simulated, format_seeds, simulate
from .workspace import Sources, Workspace, call, digest, lock, log


def find(named: Sequence[Path]) -> list[Path]:
    patches = []
    for path in named:
        if not path.exists():
            raise errors.WrongUsage(f"--patches: {path} does not exist")
        found = sorted(path.glob("*.patch")) if path.is_dir() else [path] if path.is_file() else []
        if not found:
            raise errors.WrongUsage(f"{path} is neither a patch nor a folder with files *.patch")
        patches += [each.resolve() for each in found]
    names = [patch.stem for patch in patches]
    for name in names:
        if names.count(name) > 1:
            raise errors.WrongUsage(f"duplicate patch name {name}: pass each patch once")
    return patches


def apply(patch: Path, tree: Path, *flags: str) -> str | None:
    """Applies the patch and returns None, or the reason for failure. The ceiling hides an enclosing checkout from git."""
    done = call(["env", f"GIT_CEILING_DIRECTORIES={tree.parent}", "git", "apply", *flags, patch], tree)
    if done.returncode == 0:
        return None
    files = re.findall(rb"^--- (\S+).*\n\+\+\+ (\S+)", patch.read_bytes(), re.MULTILINE)
    if not files:
        return "it changes no file: a patch is a unified diff, as git diff writes it"
    why = done.stderr.strip().splitlines()[0].removeprefix("error: ")
    if not all(old.startswith(b"a/") or new.startswith(b"b/") for old, new in files):
        why += "; paths must begin with a/ and b/ and be relative to the root of the checkout, as in git diff"
    return why


def check(patches: Sequence[Path], root: Path) -> int:
    """Prints the patches that do not apply, without building or changing anything."""
    stale = {patch: why for patch in patches if (why := apply(patch, root, "--check"))}
    for patch, why in stale.items():
        print(f"{patch} does not apply: {why}")
    print(f"{len(patches) - len(stale)} of {len(patches)} patches apply")
    return errors.INCOMPLETE if stale else errors.ALL_CAUGHT


def journal_of(patch: Path) -> str:
    """Returns the journal with which the simulator runs the patched code."""
    return "shared" if re.search(rb"^\+\+\+ \S*master/(shared|zookeeper)/", patch.read_bytes(), re.MULTILINE) else "raft"


def run_seeds(workspace: Workspace, seeds: range, journal: str) -> Simulated:
    limit_s = 600 + len(seeds)  # only a backstop: the simulator's own budget stops a hanging seed much earlier
    return simulate(workspace.build / "bin/assay", seeds, workspace.folder, Limits(limit_s, limit_s), workspace.jobs,
                    journal=journal)


def try_patch(patch: Path, workspace: Workspace, seeds: range, kept: Path | None) -> Record:
    if why := apply(patch, workspace.tree):
        return {"outcome": "does-not-apply", "text": why}
    try:
        workspace.make(["assay"])
    except errors.Failure as failure:
        lines = str(failure).splitlines()
        return {"outcome": "does-not-compile", "text": next((line for line in lines if ": error: " in line), lines[-1])}
    if kept:
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.unlink(missing_ok=True)  # A running program cannot be overwritten.
        shutil.copy(workspace.build / "bin/assay", kept)
    simulated = run_seeds(workspace, seeds, journal_of(patch))
    record = {"transitions": simulated.transitions, "cpu_seconds": round(simulated.ending.cpu_s, 2)}
    if not simulated.finding:
        return {"outcome": "survived", "digest": simulated.digest, **record}
    return {"outcome": "caught", **vars(simulated.finding), **record}


def command_for(patch: Path, record: Record, seeds: range) -> str:
    """Returns a shell command that reproduces the finding."""
    again = str(record["seed"] or format_seeds(seeds))
    sim = ["sim", "--seeds", again] + (["--journal", "shared"] if journal_of(patch) == "shared" else [])
    if record["kept"]:
        return shlex.join([record["kept"], *sim])
    kept = f"build/kept/{patch.stem}"
    return (shlex.join(["ci/tools/mutate", "--patches", str(patch), "--seeds", again, "--keep", "build/kept", "--output", kept])
            + "; " + shlex.join([f"{kept}/assay", *sim]))


def line_of(record: Record, width: int) -> str:
    if record["outcome"] == "caught":
        what = f"seed {record['seed'] or '?':<6} {record['evidence']:<22} {record['cpu_seconds']:6.1f} s"
        what += f"\n    {record['text']}\n    again: {record['command']}"
    elif record["outcome"] == "survived":
        why = ("the defect changed the simulation, but no check failed" if record["other_digest"]
               else "the simulation was unchanged: no seed reaches the defect, or it has no visible effect")
        what = f"{'MISSED':<34} {record['cpu_seconds']:6.1f} s  {why}"
    else:
        what = f"{record['outcome'].replace('-', ' ').upper()}: {record['text']}"
    return f"{record['name']:<{width}}  {what}"


def totals_of(records: Sequence[Record], seeds: range) -> Record:
    """Returns the totals. The median is the number of seeds needed to find a defect, where a miss counts as infinite."""
    tried = [record for record in records if record["outcome"] in ("caught", "survived")]
    took = [record["seed"] - seeds[0] + 1 if record.get("seed") else math.inf for record in tried]
    median = statistics.median(took) if took else math.inf
    return {"patches": len(records), "caught": sum(record["outcome"] == "caught" for record in tried),
            "survived": sum(record["outcome"] == "survived" for record in tried), "not_tried": len(records) - len(tried),
            "seeds": format_seeds(seeds), "median_seeds": median if median < math.inf else None}


def measure(patches: Sequence[Path], sources: Sources, workspace: Workspace, seeds: range, output: Path,
            keep: Path | None, as_json: bool) -> int:
    """Tests each patch that has no result in `output`, and saves each patched program as `keep`/NAME/assay if requested."""
    records = []
    healthy_digests: dict[str, str] = {}  # by journal: the seeds' digest without a patch; computed when a patch is missed
    with lock(workspace.folder / "lock"):
        results = Results(output / "patches.jsonl", {"sources": sources.fingerprint, "seeds": format_seeds(seeds)})
        log(f"building the healthy program in {workspace.tree}")
        workspace.copy(sources)
        workspace.configure()
        workspace.make(["assay"])
        for patch in patches:
            content, kept = digest(patch.read_bytes()), keep / patch.stem / "assay" if keep else None
            record, journal = results.records.get(patch.stem, {}), journal_of(patch)
            is_whole = record.get("outcome") != "survived" or "other_digest" in record
            is_kept = not kept or (record.get("kept") == str(kept) and kept.exists())
            if record.get("patch") != content or not is_whole or not is_kept:
                record = {"name": patch.stem, **try_patch(patch, workspace, seeds, kept), "patch": content,
                          "kept": kept and str(kept)}
                workspace.copy(sources)
                if seed := record.get("seed"):
                    workspace.make(["assay"])
                    if finding := run_seeds(workspace, range(seed, seed + 1), journal).finding:
                        raise errors.Failure(f"seed {seed} fails without any patch ({finding.evidence}: {finding.text}): "
                                             "fix that first, or choose other --seeds")
                if record["outcome"] == "survived":
                    if journal not in healthy_digests:
                        workspace.make(["assay"])
                        healthy_digests[journal] = run_seeds(workspace, seeds, journal).digest
                    record["other_digest"] = record.pop("digest") != healthy_digests[journal]
                results.add(record)
            if record["outcome"] == "caught":
                record["command"] = command_for(patch, record, seeds)
            records.append(record)
            print(json.dumps(record) if as_json else line_of(record, max(len(each.stem) for each in patches)), flush=True)
    totals = totals_of(records, seeds)
    median = f"{totals['median_seeds']:g} seeds" if totals["median_seeds"] else "outside that range"
    print(json.dumps(totals) if as_json else
          f"\n{totals['caught']} of {totals['patches']} found in seeds {totals['seeds']}; the median: {median}"
          + (f"; {totals['not_tried']} could not be tried" if totals["not_tried"] else ""))
    return errors.SURVIVORS if totals["survived"] else errors.INCOMPLETE if totals["not_tried"] else errors.ALL_CAUGHT
