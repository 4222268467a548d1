"""Builds the unmodified ("healthy") programs, and variants of them in which a few object files are replaced.

Mutants bypass the build system: they are compiled and linked with the commands recorded from the healthy build.
"""
import fcntl
import json
import shlex
import shutil
import tempfile
from dataclasses import asdict, dataclass
from functools import cached_property
from pathlib import Path
from typing import IO, Any, Mapping, Sequence

from .errors import Failure
from .mutant import Definition, Mutant, Places
from .workspace import Sources, Workspace, call, digest, lock, log, output_of, write_atomically

TESTED_FOLDERS = ("master", "simulator")  # the tests in these directories run against the mutants
PROGRAMS = ("bin/assay", "bin/assay-master")  # the simulator, and the server that some tests start


@dataclass(frozen=True)
class Test:
    name: str  # the test's name in ctest
    program: str  # path relative to the build directory
    arguments: tuple[str, ...]

    @property
    def is_criterion(self) -> bool:
        """Returns False for the replay of a fuzz corpus, which has no test cases."""
        return self.program.startswith("test/")


class Build:
    """The healthy build. Concurrent invocations of ci/tools/mutate can share a workspace if they have the same sources."""

    def __init__(self, workspace: Workspace, sources: Sources) -> None:
        self.workspace, self.sources = workspace, sources
        self.cache = workspace.folder / "cache"
        stamp = workspace.folder / "sources"
        with self.preparing():
            if not stamp.exists() or stamp.read_text() != f"{sources.fingerprint} {workspace.folder}":
                with lock(workspace.folder / "use.lock"):
                    log(f"copying the checkout to {workspace.tree}")
                    stamp.unlink(missing_ok=True)
                    workspace.copy(sources)
                    workspace.configure()
                    workspace.make([target for target in self.targets if target.endswith(".pb-c.h")])
                    write_atomically(stamp, f"{sources.fingerprint} {workspace.folder}".encode())
            self.in_use = lock(workspace.folder / "use.lock", fcntl.LOCK_SH)
            self.scratch = self.own_scratch()
        entries = json.loads((workspace.build / "compile_commands.json").read_text())
        commands = [(str(Path(entry["file"]).relative_to(workspace.tree)), shlex.split(entry["command"])) for entry in entries]
        self.compilers = dict(commands)
        self.source_of = {command[command.index("-o") + 1]: file for file, command in commands}  # keyed by object file

    def preparing(self) -> IO[str]:
        return lock(self.workspace.folder / "prepare.lock")

    def own_scratch(self) -> Path:
        """Creates a scratch directory for this invocation, and removes those of invocations that have exited."""
        folder = self.workspace.folder / "scratch"
        folder.mkdir(exist_ok=True)
        for other in folder.iterdir():
            with (other / "lock").open("a") as file:
                try:
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    continue
            shutil.rmtree(other, ignore_errors=True)
        own = Path(tempfile.mkdtemp(dir=folder))
        self.scratch_in_use = lock(own / "lock")
        return own

    @cached_property
    def targets(self) -> set[str]:
        lines = output_of(["ninja", "-t", "targets", "all"], self.workspace.build).splitlines()
        return {line.rpartition(": ")[0] for line in lines}

    @cached_property
    def commands(self) -> dict[str, str]:
        """The build's commands, keyed by their output file."""
        entries = json.loads(output_of(["ninja", "-t", "compdb"], self.workspace.build))
        return {entry["output"]: entry["command"] for entry in entries}

    @cached_property
    def linkers(self) -> dict[str, list[str]]:
        return {program: shlex.split(command.split(" && ")[1]) for program, command in self.commands.items()
                if program.startswith(("bin/", "test/", "fuzz/")) and command.startswith(": && ")}

    @cached_property
    def members(self) -> dict[str, list[str]]:
        """The object files of each library."""
        return {library: [word for word in shlex.split(command) if word.endswith(".o")]
                for library, command in self.commands.items() if library.endswith(".a")}

    def files(self, folders: Sequence[str]) -> list[str]:
        """Returns the compiled C files below `folders`, excluding tests."""
        return sorted(file for file in self.compilers
                      if file.startswith(tuple(f"{folder}/" for folder in folders)) and "/test/" not in file)

    def places(self, file: str) -> Places:
        finder = Path(__file__).with_name("places.py")
        cached = self.cache / "places" / digest(file, self.sources.files[file], finder.read_bytes())
        if not cached.exists():
            try:
                from . import places
            except ImportError as missing:
                raise Failure(f"{missing}: run ci/setup lint, which installs python3-clang-22") from None
            command = self.compilers[file]
            flags = [word for before, word in zip(command, command[1:])
                     if word.startswith(("-I", "-D", "-std", "-isystem")) or before == "-isystem"]
            write_atomically(cached, json.dumps(asdict(places.find(self.workspace.tree, file, flags))).encode())
        stored = json.loads(cached.read_text())
        return Places([Mutant(**mutant) for mutant in stored["mutants"]], stored["statements"],
                      {name: Definition(**function) for name, function in stored["functions"].items()})

    def make_programs(self, with_tests: bool) -> list[Test]:
        """Builds the programs and the compiled tests, and returns the tests. The caller must hold the preparing() lock."""
        build = self.workspace.build

        def listed() -> list[dict[str, Any]]:
            return [test for folder in TESTED_FOLDERS
                    for test in json.loads(output_of(["ctest", "--show-only=json-v1"], build / folder))["tests"]]

        programs = {test["name"]: program for test in listed() if with_tests
                    for program in (f"test/test-{test['name']}", f"fuzz/{test['name']}") if program in self.targets}
        self.workspace.make([*PROGRAMS, *programs.values()])
        return [Test(test["name"], programs[test["name"]], tuple(test["command"][1:]))
                for test in listed() if test["name"] in programs]

    def compile(self, file: str, source: bytes, folder: Path, flags: Sequence[str] = ()) -> tuple[Path | None, str]:
        """Compiles `source` with the flags of `file`. Returns the object file (None on errors) and the compiler's messages.

        Warnings about unused code are disabled, because a mutant often leaves a variable unused.
        """
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "source.c").write_bytes(f'#line 1 "{file}"\n'.encode() + source)
        command = self.compilers[file]
        done = call(["env", "LC_ALL=C", *command[:command.index("-o")], "-g0", "-pipe", "-Wno-unused", "-Wno-unused-parameter",
                     "-Wno-unused-but-set-parameter", "-Wno-misleading-indentation", *flags, "-c", "source.c"], folder)
        if done.returncode != 0 and f"{file}:" not in done.stderr:  # The source is not at fault; the disk may be full.
            raise Failure(f"the compiler failed in {folder}: {done.stderr.strip()}")
        return folder / "source.o" if done.returncode == 0 else None, done.stderr

    def link(self, program: str, objects: Mapping[str, Path], folder: Path, flags: Sequence[str] = ()) -> Path:
        """Links `folder`/`program`. `objects` replace the original objects by preceding their libraries on the command line."""
        linked = folder / program
        if not linked.exists():
            linked.parent.mkdir(parents=True, exist_ok=True)
            own = {output: str(objects[file]) for output, file in self.source_of.items() if file in objects}
            words = []
            for word in self.linkers[program]:
                if members := [own.pop(member) for member in self.members.get(word, ()) if member in own]:
                    words += ["-Wl,--start-lib", *members, "-Wl,--end-lib"]
                words.append(own.get(word, word))
            words[words.index("-o") + 1] = str(linked)
            output_of([words[0], "-Wl,--strip-debug,--threads=1,--build-id=none", *flags, *words[1:]], self.workspace.build)
        return linked
