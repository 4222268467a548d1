"""Detects the prerequisites of scenario groups. Each function returns the text of a skip message, or an empty string."""

import shutil
import subprocess
from pathlib import Path


def master(programs: Path) -> str:
    if (programs / "assay-master").exists():
        return ""
    return "this build has no reference master (to enable: ci/setup && ci/build release programs)"


def library(programs: Path) -> str:
    if (programs.parent / "lib/libassay-check.a").exists():
        return ""
    return "libassay-check.a is not built (to enable: ci/build release assay-check-library)"


def namespaces(_: Path) -> str:
    skips = Path(__file__).resolve().parents[4] / "base/test/skip.sh"
    probe = subprocess.run(["bash", "-c", 'source "$0" && netns_works', skips], capture_output=True, check=False)
    if probe.returncode == 0:
        return ""
    return "this user cannot use namespaces (to enable: assay doctor)"


def zookeeper(_: Path) -> str:
    if Path("/usr/share/java/zookeeper.jar").exists() and shutil.which("java"):
        return ""
    return "ZooKeeper is not installed (to enable: ci/setup zookeeper)"
