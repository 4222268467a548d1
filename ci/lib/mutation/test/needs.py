"""Skips for the tests of ci/tools/mutate. Every skip prints the line that ci/test collects."""
import importlib.util
import shutil
import subprocess
import unittest
from typing import NoReturn


def skip(reason: str, command: str) -> NoReturn:
    # unittest leaves its progress line unfinished, so the message starts a new one.
    print(f"\nskipped: {reason} (to enable: {command})", flush=True)
    raise unittest.SkipTest(reason)


def programs(*names: str) -> None:
    for name in names:
        if not shutil.which(name):
            skip(f"{name} is not installed", "ci/setup lint")


def libclang() -> None:
    if not importlib.util.find_spec("clang"):
        skip("python3-clang-22 is not installed", "ci/setup lint")


def bubblewrap() -> None:
    programs("bwrap")
    probe = ["bwrap", "--unshare-all", "--unshare-user", "--ro-bind", "/", "/", "--proc", "/proc", "true"]
    if subprocess.run(probe, capture_output=True).returncode != 0:
        skip("this user cannot use namespaces", "assay doctor")
