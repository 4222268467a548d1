"""Generates the manual pages and the shell completion of every program from its --help output.

    generate.py PROGRAMS VERSION MAINTAINER OUT NAME...

PROGRAMS is the folder that holds the programs NAME... OUT is recreated, with Debian's changelog and a folder for each program.
"""

import gzip
import os
import shutil
import subprocess
import sys
import time
from datetime import datetime, timezone
from email.utils import format_datetime
from pathlib import Path

import completion
import helps
import manual
from values import Known

HERE = Path(__file__).resolve().parent


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    content = text.encode()
    path.write_bytes(gzip.compress(content, mtime=0) if path.suffix == ".gz" else content)


def source_time() -> datetime:
    """Returns $SOURCE_DATE_EPOCH, or else the time of the commit, or the present for sources without a history."""
    seconds = os.environ.get("SOURCE_DATE_EPOCH", "")
    if not seconds and shutil.which("git"):
        seconds = subprocess.run(["git", "log", "-1", "--format=%ct"], cwd=HERE, capture_output=True, text=True).stdout
    return datetime.fromtimestamp(int(seconds or time.time()), timezone.utc)


def main(programs: Path, version: str, maintainer: str, out: Path, names: list[str]) -> None:
    made = source_time()
    date = made.date().isoformat()
    changelog = (
        f"assay ({version}) stable; urgency=medium\n\n  * Release {version}. The Git history lists the changes.\n\n"
        f" -- {maintainer}  {format_datetime(made)}\n")
    source = HERE.parent.parent
    examples = sorted(str(path.parent.relative_to(source)) for path in source.glob("examples/*/system"))
    roots = [helps.read(programs, name) for name in names]
    commands = {command.words: command for root in roots for command in root.walk()}
    known = Known(programs, list(commands.values()), examples)

    shutil.rmtree(out, ignore_errors=True)
    write(out / "changelog.gz", changelog)
    for root in roots:
        share = out / root.name
        write(share / "bash-completion/completions" / root.name, completion.script(root, known, "bash"))
        write(share / "zsh" / f"_{root.name}", completion.script(root, known, "zsh"))
        for command in root.walk():
            above = [commands[command.words[:count]] for count in range(len(command.words) - 1, 0, -1)]
            related = above or [other for other in roots if other is not root]
            write(share / "man/man1" / f"{manual.page_name(command)}.1.gz", manual.page(command, related, version, date))


if __name__ == "__main__":
    if len(sys.argv) < 6:
        raise SystemExit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2], sys.argv[3], Path(sys.argv[4]), sys.argv[5:])
