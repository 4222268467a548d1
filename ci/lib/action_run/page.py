"""Puts the page of a search into the artifact, with the reports of the runs that it links to."""

import shutil
import subprocess
import tarfile
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

from nightly_run.files import Record

PAGE = "search.html"
# The page recognises a run by the seed in test.json, and `assay serve` reads its verdict.
RUN_FILES = ("report.html", "test.json", "result.json", "schedule-shrunk*.json")


def name_of(run: str) -> Path:
    """Returns TEST/TIME, under which the page looks for a run next to its summary."""
    return Path(*Path(run).parts[-2:])


def unpack_report(pack: Path, run: str, results: Path) -> None:
    """Takes the files from the pack and not from the run, because a pack masks more."""
    directory = results / name_of(run)
    directory.mkdir(parents=True, exist_ok=True)
    with tarfile.open(pack) as archive:
        for member in archive:
            path = Path(member.name)
            is_wanted = len(path.parts) == 2 and any(fnmatch(path.name, pattern) for pattern in RUN_FILES)
            if is_wanted and (content := archive.extractfile(member)):
                (directory / path.name).write_bytes(content.read())


def copy_shard_reports(search: Record, results: Path) -> None:
    """Copies what the shards have unpacked. If two of their runs have one name, the page links only to the first."""
    artifacts = {shard["shard"]: Path(shard["path"]).parent for shard in search.get("joined", [])}
    for item in (*search["findings"], *search["runs"]):
        if not item.get("run") or item.get("shard") not in artifacts:
            continue
        source, target = artifacts[item["shard"]] / name_of(item["run"]), results / name_of(item["run"])
        # A store is no artifact: its runs have not been packed, and so are not ready to be published.
        if (source / "report.html").is_file() and not (source / "events.jsonl").exists() and not target.exists():
            shutil.copytree(source, target, symlinks=True)


def write_page(assay: str, results: Path) -> Iterator[str]:
    """Yields a warning if the page could not be written."""
    command = [assay, "report", str(results / "search.json"), "--output", str(results / PAGE)]
    with open(results / "assay.log", "ab") as log:
        if subprocess.run(command, stdout=subprocess.DEVNULL, stderr=log, check=False).returncode != 0:
            yield f"{PAGE} could not be written: see assay.log"
