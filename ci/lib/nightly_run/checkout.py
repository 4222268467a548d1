"""The checkout's commit, programs and scripts. Relative paths start at its root.

Environment variables override the paths. Programs in an overridden directory are not built.
"""

import hashlib
import os
import subprocess

from .script import Failure, shell_status

BIN = os.environ.get("ASSAY_BIN") or "build/release/bin"
BUGS_BIN = os.environ.get("ASSAY_BUGS_BIN") or "build/bugs/bin"  # the build with the planted bugs
SCRIPTS = os.environ.get("ASSAY_LEGS") or "ci"  # the scripts that jobs run
TOOLS = os.environ.get("ASSAY_LEGS") or "ci/tools"
VM_IMAGE = os.environ.get("ASSAY_MACHINE") or "build/vagrant"  # the disk and kernel of the virtual machine

DIRTY_SUFFIX = " with changes"


def build(preset: str) -> None:
    """Builds the programs of a preset. timeout(1) sets no limit here: it passes SIGTERM on to the compilers."""
    command = ["ci/build", preset, "programs"]
    with subprocess.Popen(["setpriv", "--pdeathsig", "TERM", "timeout", "0", *command], stdin=subprocess.DEVNULL) as child:
        try:
            status = shell_status(child.wait())
        finally:
            child.terminate()
    if status != 0:
        raise Failure(f"{' '.join(command)} failed with exit code {status}: see its output")


def build_programs(with_bugs: bool) -> None:
    if not os.environ.get("ASSAY_BIN"):
        build("release")
    if with_bugs and not os.environ.get("ASSAY_BUGS_BIN"):
        build("bugs")


def git(*arguments: str) -> str:
    """Returns the output of git, or "" if git is missing or fails."""
    try:
        return subprocess.run(["git", *arguments], capture_output=True, check=True).stdout.decode(errors="replace").strip()
    except (OSError, subprocess.CalledProcessError):
        return ""


def commit() -> str:
    """Returns the short hash of HEAD or "unknown", followed by DIRTY_SUFFIX if tracked files are modified."""
    dirty = git("--no-optional-locks", "status", "--porcelain", "--untracked-files=no")
    return (git("rev-parse", "--short", "HEAD") or "unknown") + (DIRTY_SUFFIX if dirty else "")


def identity() -> str:
    """Returns a text that changes with the commit, the tracked files and untracked sources, or "" outside a Git checkout."""
    head = git("rev-parse", "HEAD")
    changes = git("--no-optional-locks", "diff", "--no-ext-diff", "--full-index", "HEAD")
    # The build finds its sources by pattern. Other untracked files may be the caller's own output.
    for name in filter(None, git("ls-files", "-z", "--others", "--exclude-standard", "*.[ch]", "master/defects").split("\0")):
        changes += f"\0{name}\0{git('hash-object', '--', name)}"
    return head and f"{head} {hashlib.sha256(changes.encode()).hexdigest()}"
