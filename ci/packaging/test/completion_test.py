"""Types into a real shell on a pseudo-terminal and checks the completions.

    completion_test.py bash|zsh PREFIX
"""

import json
import os
import pty
import re
import select
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

BASH_COMPLETION = Path("/usr/share/bash-completion/bash_completion")
# With this setup, Escape followed by * inserts all matches into the line.
SETUP = {
    "bash": "XDG_DATA_DIRS={share}; source " + str(BASH_COMPLETION),
    "zsh": "fpath=({share}/zsh/site-functions $fpath); autoload compinit; compinit -u -D; bindkey -e; "
           "zle -C all complete-word _generic; bindkey '^[*' all; zstyle ':completion:all:*' insert true; "
           "zstyle ':completion:all:*' completer _all_matches _complete",
}


class Shell:
    def __init__(self, name: str, prefix: Path) -> None:
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.execvpe(name, [name, "--norc" if name == "bash" else "-f", "-i"],
                       {"PATH": f"{prefix}/bin:/usr/bin:/bin", "HOME": os.getcwd(), "TERM": "dumb", "LC_ALL": "C.UTF-8",
                        "HISTFILE": "", "PS1": "ready> "})
        self.await_prompt()
        setup = SETUP[name].format(share=shlex.quote(str(prefix / "share")))
        self.type(setup + "; capture() { printf '<%s>' \"$@\" >.captured; }")

    def await_prompt(self, after: bytes = b"") -> bytes:
        seen = b""
        while not re.search(re.escape(after) + b".*ready> ", seen, re.DOTALL):
            if not select.select([self.terminal], [], [], 60)[0]:
                raise SystemExit(f"FAIL: the shell hangs after {seen!r}")
            seen += os.read(self.terminal, 65536)
        return seen

    def type(self, keys: str) -> bytes:
        os.write(self.terminal, keys.encode() + b" ; echo done$((6*7))\n")
        return self.await_prompt(b"done42")

    def complete(self, line: str, key: str = "\x1b*") -> list[str]:
        """Returns the words that completion substitutes for the last word of the line."""
        self.type(f"{line}{key}\x01capture \x05")
        words = re.findall("<(.*?)>", Path(".captured").read_text())
        Path(".captured").unlink()
        return sorted(word.rstrip("/") for word in words[len(shlex.split(line + "x")) - 1:])

    def listed(self, line: str) -> list[str]:
        """Returns the run names that pressing Tab twice displays."""
        seen = self.type(f"{line}\t\t\x01capture \x05").decode()
        return sorted(set(re.findall(r"[a-z/]*\d{8}T\d{6}Z", seen)))


def main(name: str, prefix: Path) -> int:
    def output_of(*words: str) -> str:
        return subprocess.check_output([prefix / "bin" / words[0], *words[1:]], encoding="utf-8")

    for run in ("store/mixed/20260101T000000Z", "store/register/20260102T000000Z", "other/a b;$(x)/20260103T000000Z",
                "s 4/spaced/20260104T000000Z"):
        Path(run).mkdir(parents=True)
        Path(run, "test.json").touch()
    Path("store/latest").symlink_to("register/20260102T000000Z")
    Path("history.edn").touch()
    faults = [json.loads(line)["fault"] for line in output_of("assay", "nemesis", "list", "--json").splitlines()]
    every = {
        "assay ": re.findall(r"^  ([a-z-]+)  ", output_of("assay", "--help"), re.MULTILINE),
        "assay run --": re.findall(r"^  (--[a-z0-9-]+)", output_of("assay", "run", "--help"), re.MULTILINE),
        "assay-worker --": re.findall(r"^  (--[a-z0-9-]+)", output_of("assay-worker", "--help"), re.MULTILINE),
        "assay admin journal quorum ": ["info", "add", "promote", "demote", "remove", "elect"],
        "assay nemesis ": ["list", "start", "heal", "status"],
        "assay nemesis start ": faults,
        "assay run --provider ": ["netns", "host", "ssh", "vagrant", "auto"],
        "assay run --reads ": ["primary", "any"],
        "assay sim --workload m": ["mixed", "moves"],
        "assay-master --session-policy ": ["session", "standard"],
        "assay check --time-unit ": ["s", "ms", "us", "ns"],
        "assay check --consistency se": ["sequential", "serializable"],
        "assay check --model set": ["set", "set-full"],
    }
    one = {
        "assay clu": "cluster",
        "assay run --json --onl": "--online",
        "assay run --workload=reg": "--workload=register",
        "assay run --nemesis kill,partition-hal": "kill,partition-halves",
        "assay run --nemesis bru": "brutal",
        "assay run --consistency strong-session-sn": "strong-session-snapshot-isolation",
        "assay run --leave-out list,multip": "list,multipart",
        "assay run --leave-out mkdir:par": "mkdir:parents",
        "assay run --require failo": "failover",
        "assay compare --designs raft,sl": "raft,slots",
        "assay sim --faults netw": "network",
        "assay run --system etc": "etcd",
        "assay system try examples/to": "examples/toy",
        "assay check lat": "latest",
        "assay check hist": "history.edn",
        "assay replay mix": "mixed/20260101T000000Z",
        "assay pack --store other a": "a b;$(x)/20260103T000000Z",
        "assay pack --store other a\\ b": "a b;$(x)/20260103T000000Z",
        "assay check --store s\\ 4 spa": "spaced/20260104T000000Z",
        "assay check --store 's 4' spa": "spaced/20260104T000000Z",
        'assay check --store="s 4" spa': "spaced/20260104T000000Z",
        "assay prune --verdict dam": "damaged",
        "assay prune --name reg": "register",
        "assay prune --verdict failed,val": "failed,valid",
        "assay run --store ot": "other",
        "assay run --store hist": "hist",
        "assay run --seed hist": "hist",
        "assay-verify hist": "history.edn",
    }
    shell = Shell(name, prefix)
    results = [(line, sorted(words), shell.complete(line)) for line, words in every.items()]
    results += [(line, [word], shell.complete(line, "\t")) for line, word in one.items()]
    results.append(("assay check ", ["mixed/20260101T000000Z", "register/20260102T000000Z"], shell.listed("assay check ")))
    os.close(shell.terminal)
    os.waitpid(shell.pid, 0)
    wrong = [f"FAIL: {name} completes '{line}' to {got}, not {wanted}" for line, wanted, got in results if got != wanted]
    print("\n".join(wrong) or "ok")
    return 1 if wrong else 0


if __name__ == "__main__":
    if not shutil.which(sys.argv[1]) or (sys.argv[1] == "bash" and not BASH_COMPLETION.exists()):
        print(f"skipped: {sys.argv[1]} or its completion is not installed (to enable: ci/setup package)")
        sys.exit(77)
    installed = Path(sys.argv[2]).resolve()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        sys.exit(main(sys.argv[1], installed))
