"""Puts runs, histories and texts into the artifact, under the rule of docs/reference/privacy.md."""

import contextlib
import os
import re
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from nightly_run.files import replace_file

from .page import unpack_report
from .results import Row


def pack_runs(assay: str, rows: list[Row], results: Path, with_cores: bool, is_search: bool) -> Iterator[str]:
    """Yields a warning for each run that could not be packed. The findings of a search can share a run or a seed."""
    seeds: Counter[str] = Counter()
    for row in {row.path: row for row in rows}.values():
        seeds[row.name] += 1
        name = row.name if seeds[row.name] == 1 else f"{row.name}-{seeds[row.name]}"
        pack = results / f"seed-{name}.tar.gz"
        flags = ["--force", "--output", str(pack), *(["--with-cores"] if with_cores else [])]
        with contextlib.suppress(OSError, subprocess.CalledProcessError), open(results / "assay.log", "ab") as log:
            subprocess.run([assay, "pack", row.path, *flags], stdout=subprocess.DEVNULL, stderr=log, check=True)
            if is_search:
                unpack_report(pack, row.path, results)
            continue
        yield f"the run of seed {row.name} could not be packed: see assay.log"


def copy_masked(assay: str, source: Path, target: Path) -> str:
    """Returns "", or the reason why `target` has not changed. The two paths may be the same."""
    partial = target.with_name(".masking")
    try:
        with open(partial, "wb") as output:
            done = subprocess.run([assay, "mask", source.absolute()], stdout=output, stderr=subprocess.PIPE, check=False)
        if done.returncode != 0:
            return done.stderr.decode(errors="replace").strip() or "assay mask failed"
        partial.replace(target)
    except OSError as error:
        return str(error)
    finally:
        partial.unlink(missing_ok=True)
    return ""


def mask_in_place(assay: str, path: Path) -> None:
    """Replaces a text that cannot be masked by the reason. Without `assay`, no test has written to it."""
    if assay and (reason := copy_masked(assay, path, path)):
        replace_file(path, [f"This text is withheld: {reason}"])


def is_program_or_core(path: Path) -> bool:
    with contextlib.suppress(OSError), open(path, "rb") as file:  # `assay mask` reports an unreadable file.
        return file.read(4) == b"\x7fELF"
    return False


def copy_histories(assay: str, rows: list[Row], results: Path) -> Iterator[str]:
    """Yields a warning for each file that was not copied. A pattern such as out/* can also match a core dump."""
    for number, path in enumerate((Path(row.path) for row in rows if os.path.isfile(row.path)), 1):
        name = re.sub("[^A-Za-z0-9._-]", "_", path.name)[-200:]  # upload-artifact rejects characters such as ":".
        if is_program_or_core(path):
            yield f"{path} is not uploaded, because it is a program or a memory dump"
        elif reason := copy_masked(assay, path, results / f"history-{number}-{name.removesuffix('.gz').removesuffix('.zst')}"):
            yield f"{path} is not uploaded: {reason}"
