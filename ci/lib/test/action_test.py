#!/usr/bin/python3
"""Runs the steps of action.yml with the real assay, on a small model of GitHub's runner.

usage: action_test.py BIN

sudo, sysctl, id, cmake, ci/setup and ci/install-toolchain are stand-ins that record their calls, so the test changes nothing
on the machine.
"""

import contextlib
import functools
import hashlib
import http.server
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
import unittest
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

try:
    import yaml
except ImportError:
    print("skipped: python3-yaml is not installed (to enable: ci/setup workflows)")
    sys.exit(77)

if not shutil.which("curl"):
    print("skipped: curl is not installed (to enable: ci/setup workflows)")
    sys.exit(77)

ROOT = Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "histories/examples"
ACTION = yaml.safe_load((ROOT / "action.yml").read_text())
SHORT_RUN = "--time 1s --final 0s --nodes 1 --clients 2 --rate 2000 --nemesis none --provider host --request-timeout 30s"
DEFAULT_FAULTS = "--time 2s --final 0s --nodes 1 --clients 2 --rate 2000 --floor 1 --request-timeout 30s"
DEFAULT_FAULTS += " --fault-interval 100ms --fault-duration 100ms"
WITHOUT_NAMESPACES = [
    "unshare", "--user", "--map-root-user", "sh", "-ec",
    'echo 0 >/proc/sys/user/max_user_namespaces; exec setpriv --bounding-set=-all --inh-caps=-all "$@"', "sh"]
# This server acknowledges writes and forgets them.
FORGETFUL = 'values = type("Forgetful", (dict,), {"__setitem__": lambda *_: None})()'
RECORD = 'echo "${0##*/} $*" >>"$CALLS"\n'
STAND_INS = {
    "sudo": RECORD + 'exit "${SUDO_STATUS-0}"',
    "sysctl": '[ "$1" = -n ] && echo "${RESTRICTED-1}"',
    "id": "echo 1001",
    "cmake": RECORD + '[ "$1" != --install ] || { mkdir -p "$ASSAY_PREFIX/bin" && ln -s "$BIN/assay" "$ASSAY_PREFIX/bin"; }',
}


def write_script(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


@dataclass
class Job:
    """One use of the action."""

    context: dict[str, str]
    status: int = 0
    log: str = ""
    summary: str = ""
    calls: str = ""
    outputs: dict[str, str] = field(default_factory=dict)
    artifacts: dict[str, list[str]] = field(default_factory=dict)

    def expand(self, text: str) -> str:
        """Replaces expressions of the forms `a.b` and `a.b || c.d`."""
        def value(match: re.Match[str]) -> str:
            values = [self.context.get(name, "") for name in match[1].split(" || ")]
            return next(filter(None, values), "")
        return re.sub(r"\$\{\{ (.*?) \}\}", value, text)

    def should_run(self, condition: str) -> bool:
        """Evaluates a conjunction of `always()` and comparisons with a string."""
        terms = condition.split(" && ") if condition else []
        if self.status != 0 and "always()" not in terms:
            return False
        for term in terms:
            if term != "always()":
                name, operator, literal = term.split()
                if (self.context.get(name, "") == literal.strip("'")) != (operator == "=="):
                    return False
        return True


class ActionTest(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="assay action-")))
        self.workspace = self.scratch / "workspace"
        self.workspace.mkdir()
        self.wrapper = []
        self.during_test = lambda process: None
        self.action = self.scratch / "action"
        shutil.copytree(ROOT / "ci", self.action / "ci")
        (self.action / "CMakeLists.txt").write_text("project(assay VERSION 7.8.9 LANGUAGES C)\n")
        self.github = {}
        write_script(self.action / "ci/setup", RECORD)
        write_script(self.action / "ci/install-toolchain", '[ "$1" != --check ] || exit "${OLD_TOOLCHAIN-0}"\n' + RECORD)
        for name, text in STAND_INS.items():
            write_script(self.scratch / "path" / name, text)

    def use(self, inputs: dict[str, str], **variables: str) -> Job:
        """Runs the action on a fresh runner. Only the workspace and the cache persist between calls."""
        self.assertLessEqual(inputs.keys(), ACTION["inputs"].keys())
        job = Job({f"inputs.{name}": inputs.get(name, spec["default"]) for name, spec in ACTION["inputs"].items()} | self.github)
        temp = self.scratch / "runner"
        shutil.rmtree(temp, ignore_errors=True)
        temp.mkdir()
        files = {name: temp / name for name in ("GITHUB_OUTPUT", "GITHUB_PATH", "GITHUB_STEP_SUMMARY", "CALLS")}
        for file in files.values():
            file.touch()
        environment = {
            "PATH": f"{self.scratch}/path:{os.environ['PATH']}", "BIN": str(BIN), "GITHUB_ACTION_PATH": str(self.action),
            "RUNNER_TEMP": str(temp), "RUNNER_ENVIRONMENT": "github-hosted",
        } | {name: str(file) for name, file in files.items()} | variables
        for step in ACTION["runs"]["steps"]:
            if job.should_run(step.get("if", "")):
                outputs = self.run_script(job, step, environment) if "run" in step else self.run_action(job, step)
                job.context |= {f"steps.{step.get('id')}.outputs.{name}": value for name, value in outputs.items()}
        job.outputs = {name: job.expand(spec["value"]) for name, spec in ACTION["outputs"].items()}
        job.summary = files["GITHUB_STEP_SUMMARY"].read_text()
        job.calls = files["CALLS"].read_text()
        return job

    def run_script(self, job: Job, step: dict[str, Any], environment: dict[str, str]) -> dict[str, str]:
        self.assertEqual(step["shell"], "bash")
        self.assertNotIn("${{", step["run"], "an expression in a script allows injection")
        output = Path(environment["GITHUB_OUTPUT"])
        output.write_text("")
        process = subprocess.Popen(
            [*self.wrapper, "env", "--default-signal", "bash", "-eo", "pipefail", "-c", step["run"]], cwd=self.workspace,
            env=environment | {name: job.expand(value) for name, value in step["env"].items()},
            text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.kill)
        if step["id"] == "test":
            self.during_test(process)
        job.log += process.communicate(timeout=240)[0]
        job.status = process.returncode or job.status
        return {name: value for name, _, value in re.findall(r"^([\w-]+)<<(\S+)\n(.*?)\n\2$", output.read_text(), re.M | re.S)}

    def run_action(self, job: Job, step: dict[str, Any]) -> dict[str, str]:
        inputs = {name: job.expand(value) for name, value in step["with"].items()}
        self.assertTrue(all(inputs.values()), inputs)
        name = step["uses"].split("@")[0]
        if name == "mamba-org/setup-micromamba":
            job.log += "micromamba is installed\n"
            return {}
        if name == "actions/upload-artifact":
            job.artifacts[inputs["name"]] = sorted(os.listdir(inputs["path"]))
            return {}
        entry = self.scratch / "cache" / inputs["key"]
        if name == "actions/cache/save":
            shutil.copytree(inputs["path"], entry, symlinks=True)
            return {}
        self.assertEqual(name, "actions/cache/restore")
        if not entry.exists():
            return {}
        shutil.copytree(entry, inputs["path"], symlinks=True)
        return {"cache-hit": "true"}

    def assert_result(self, job: Job, status: int, verdict: str) -> None:
        self.assertEqual((job.status, job.outputs["exit-code"], job.outputs["verdict"]), (status, str(status), verdict), job.log)
        self.assertIn(f"## Assay: {verdict}\n", job.summary)
        self.assertEqual(len(job.artifacts), int(status != 0 or "`search.html`" in job.summary))
        self.assertEqual(job.summary.count(f"Exit code: {status}."), 1)
        types = {element.get("type") for element in ElementTree.parse(job.outputs["junit"]).findall(".//*[@type]")}
        in_junit = "invalid" if "invalid" in types else "error" if "failed" in types else "inconclusive" if types else "valid"
        self.assertEqual(in_junit, verdict)

    def assert_page_links_to_a_report(self, job):
        results = Path(job.outputs["results"])
        [link] = re.findall(r'href="([^"]*report.html)"', (results / "search.html").read_text())
        self.assertIn("Lost data", (results / link).read_text())
        self.assertTrue((results / link).resolve().is_relative_to(results.resolve()), link)

    def count_in_junit(self, job: Job, element: str) -> int:
        return len(ElementTree.parse(job.outputs["junit"]).findall(f".//{element}"))

    def copy_toy(self, values: str) -> None:
        shutil.copytree(ROOT / "examples/toy", self.workspace / "toy")
        server = self.workspace / "toy/server.py"
        server.write_text(re.sub(r"^values\b.*", lambda _: values, server.read_text(), flags=re.M))

    def wait_for(self, process, condition) -> None:
        while not condition():
            self.assertIsNone(process.poll())
            time.sleep(0.05)

    def test_valid_system(self) -> None:
        shutil.copytree(ROOT / "examples/toy", self.workspace / "my system")
        job = self.use({"system": "my system", "seeds": "4..5", "arguments": SHORT_RUN + "\n--floor 1"})
        self.assert_result(job, 0, "valid")
        self.assertEqual(self.count_in_junit(job, "testcase"), 2)
        self.assertIn("2 of 2 runs of `my system` are valid", job.summary)
        self.assertRegex(job.summary, r"\| 4 \| valid \| Linearizable.*\n\| 5 \| valid \|")
        self.assertEqual(job.outputs["failed-seeds"], "")
        self.assertIn("partition", Path(job.outputs["results"], "doctor.txt").read_text())

    def test_failed_run_is_packed_and_can_be_repeated(self) -> None:
        self.copy_toy(FORGETFUL)
        job = self.use({"system": "./toy", "seeds": "7", "arguments": SHORT_RUN, "artifact-name": "mine"})
        self.assert_result(job, 1, "invalid")
        self.assertEqual(job.outputs["failed-seeds"], "7")
        self.assertEqual(job.artifacts, {"mine": ["assay.log", "doctor.txt", "junit.xml", "seed-7.tar.gz", "summary.md"]})
        with tarfile.open(Path(job.outputs["results"], "seed-7.tar.gz")) as pack:
            self.assertIn("counterexample.jsonl", [Path(name).name for name in pack.getnames()])
        self.assertIn(f"    assay run --system ./toy --seed 7 {SHORT_RUN}\n", job.summary)

    def test_search_fails_only_for_a_new_finding(self):
        self.copy_toy(FORGETFUL)
        inputs = {"system": "./toy", "for": "1s", "arguments": SHORT_RUN, "artifact-name": "mine"}
        job = self.use(inputs)
        self.assert_result(job, 1, "invalid")
        self.assertLess({"search.json", f"seed-{job.outputs['failed-seeds']}.tar.gz"}, set(job.artifacts["mine"]))
        self.assert_page_links_to_a_report(job)
        (self.workspace / "toy/known").mkdir()
        (self.workspace / "toy/known/loss.json").write_text(job.summary.splitlines()[-1])
        job = self.use(inputs)
        self.assert_result(job, 0, "valid")
        self.assertIn("search.html", job.artifacts["mine"])
        self.assertRegex(job.summary, "### Known: lost data.*\n\nRuns with this finding: 1")

    def test_shards_are_merged(self):
        def run_shard(number):
            job = self.use({"system": "./toy", "for": "1s", "shard": f"{number}/2", "arguments": SHORT_RUN, "artifact-name": "s"})
            self.assertIn("search.json", job.artifacts["s"])
            shutil.copytree(job.outputs["results"], self.workspace / f"shards/{number}", dirs_exist_ok=True)

        self.copy_toy("values = {}")
        self.assert_result(self.use({"merge": "shards/*"}), 2, "inconclusive")
        run_shard(1)
        self.assertIn("Shard 2 of 2 is missing", self.use({"merge": "shards/*"}).summary)
        run_shard(2)
        self.assert_result(self.use({"merge": "shards/*"}), 0, "valid")
        shutil.rmtree(self.workspace / "toy")
        self.copy_toy(FORGETFUL)
        run_shard(2)
        job = self.use({"merge": "shards/*"})
        self.assert_result(job, 1, "invalid")
        self.assertIn("### New: lost data", job.summary)
        self.assert_page_links_to_a_report(job)

    def test_directory_needs_no_system(self):
        job = self.use({"for": "1s", "arguments": "--dir=. --time 1s --final 0s --floor 100000000"})
        self.assert_result(job, 2, "inconclusive")
        self.assertRegex(job.summary, r"\| \d+ \| vacuous \|")
        self.assertNotIn("sudo", job.calls)
        self.assertEqual(self.use({"system": ".", "arguments": "--dir ."}).status, 64)
        self.assertEqual(self.use({"for": "30", "arguments": "--dir ."}).status, 64)

    def test_system_is_fetched_if_it_needs_that(self):
        self.copy_toy("values = {}")
        with open(self.workspace / "toy/system", "a") as description:
            description.write("needs ./fetched\n")
        for script, status, verdict in (("exit 1", 3, "error"), ("cp fetch.sh fetched", 0, "valid"), ("exit 1", 0, "valid")):
            write_script(self.workspace / "toy/fetch.sh", script)
            job = self.use({"system": "./toy", "seeds": "1", "arguments": SHORT_RUN + " --floor 1"})
            self.assert_result(job, status, verdict)

    def test_core_dump_is_uploaded_only_on_request(self) -> None:
        # The server writes the dump itself, because kernel.core_pattern may send a real one elsewhere.
        self.copy_toy(FORGETFUL + r'; open("core", "w").write("\x7fELF".ljust(16) + "\4\0" + str(os.environ))')
        for extra, expected in (({}, False), ({"with-cores": "true"}, True)):
            job = self.use({"system": "./toy", "seeds": "7", "arguments": SHORT_RUN} | extra, TOKEN="hunter2")
            self.assert_result(job, 1, "invalid")
            with tarfile.open(Path(job.outputs["results"], "seed-7.tar.gz")) as pack:
                self.assertEqual(any(b"hunter2" in pack.extractfile(file).read() for file in pack if file.isfile()), expected)

    def test_violation_outranks_an_unreadable_history(self) -> None:
        shutil.copy(EXAMPLES / "queue-twice.jsonl", self.workspace)
        shutil.copy("/bin/true", self.workspace / "server")
        (self.workspace / "core").write_bytes(b"\x7fELF".ljust(16) + b"\4\0")
        job = self.use({"histories": "*", "artifact-name": "mine"})
        self.assert_result(job, 1, "invalid")
        self.assertEqual(job.artifacts, {"mine": ["assay.log", "history-2-queue-twice.jsonl", "junit.xml", "summary.md"]})
        self.assert_result(self.use({"histories": "q*", "arguments": "--counterexample missing/out"}), 1, "invalid")

    def test_uploaded_histories_have_no_secrets(self) -> None:
        events = [f'{{"process": 0, "type": "{kind}", "f": "read", "value": "made_up-7"}}\n' for kind in ("invoke", "ok")]
        (self.workspace / "a.jsonl").write_text("".join(events))
        (self.workspace / "db.env").write_text("\n\nA=1\nB=made_up-8\n")
        job = self.use({"histories": "*", "arguments": "--model register", "artifact-name": "mine"}, API_TOKEN="made_up-7")
        self.assert_result(job, 1, "invalid")
        self.assertIn("history-1-a.jsonl", job.artifacts["mine"])
        self.assertNotRegex(job.summary + "".join(path.read_text() for path in Path(job.outputs["results"]).iterdir()), "up-[78]")

    def test_missing_default_faults_fail_the_job_unless_they_are_allowed(self) -> None:
        self.wrapper = WITHOUT_NAMESPACES
        if subprocess.run([*self.wrapper, "true"], capture_output=True).returncode != 0:
            self.wrapper = []  # This machine forbids namespaces by itself.
        self.copy_toy("values = {}")
        with open(self.workspace / "toy/system", "a") as description:
            description.write("faults partition,pause\n")
        job = self.use({"system": "./toy", "seeds": "1", "arguments": DEFAULT_FAULTS + " --nodes 2"})
        self.assert_result(job, 2, "inconclusive")
        allowed = DEFAULT_FAULTS + " --allow fault:partition"
        job = self.use({"system": "./toy", "seeds": "1", "arguments": allowed})
        self.assert_result(job, 0, "valid")
        self.assertRegex(job.log, "\n::warning title=Assay::No partition fault could be injected: .*namespaces")
        self.assertIn("## Assay: valid\n\n> [!WARNING]\n> No partition fault", job.summary)
        job = self.use({"system": "./toy", "seeds": "1", "arguments": allowed + " --provider host"})
        self.assert_result(job, 0, "valid")
        self.assertNotIn("could be injected", job.log + job.summary)

    def test_cancelled_job_reports_its_violation(self) -> None:
        def recorded() -> bool:
            return any(part.stat().st_size > 100_000 for part in self.scratch.glob("runner/*/store/toy/2*/parts/client*"))

        def descendants(pid):
            children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()
            return [each for child in children for each in (int(child), *descendants(child))]

        def stop(process, number, victims):
            self.wait_for(process, recorded)
            for pid in [process.pid, *descendants(process.pid)][victims]:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)

        self.copy_toy(FORGETFUL)
        step, assay, everything = slice(1), slice(1, 2), slice(None)
        for ending in ((signal.SIGINT, step), (signal.SIGKILL, step), (signal.SIGKILL, assay), (signal.SIGKILL, everything)):
            with self.subTest(ending):
                self.during_test = lambda process: stop(process, *ending)
                job = self.use({"system": "./toy", "arguments": SHORT_RUN.replace("1s", "100s")})
                self.assert_result(job, 1, "invalid")
                self.assertIn("seed-1.tar.gz", *job.artifacts.values())
                self.assertRegex(job.log, r"(?s)::stop-commands::(\S+)\n.*::\1::\n.*::error")

    def test_assay_dies_without_a_junit_report(self) -> None:
        for verdict, status, expected in (("invalid", 1, "invalid"), ("valid", 3, "error")):
            write_script(self.scratch / "bin/assay", f"""printf '{{"file":"a","verdict":"{verdict}"}}\n{{"fi'; kill -9 $$""")
            self.assert_result(self.use({"histories": "."}, BIN=str(self.scratch / "bin")), status, expected)

    def test_failed_build_is_reported(self) -> None:
        write_script(self.scratch / "path/cmake", "exit 1")
        job = self.use({"histories": "."})
        self.assertEqual((job.status, job.outputs["verdict"], self.count_in_junit(job, "error")), (3, "error", 1))
        self.assertIn("could not be built", job.summary)

    def test_shipped_example(self) -> None:
        shutil.copytree(ROOT / "examples/toy", self.action / "examples/toy")
        self.assert_result(self.use({"system": "examples/toy", "seeds": "1", "arguments": SHORT_RUN + " --floor 1"}), 0, "valid")

    def test_histories_and_their_names_stay_text(self) -> None:
        (self.workspace / "a/b").mkdir(parents=True)
        shutil.copy(EXAMPLES / "queue.jsonl", self.workspace / "-good.jsonl")
        shutil.copy(EXAMPLES / "queue-twice.jsonl", self.workspace / "a/b/$(touch x) <b>|.jsonl")
        job = self.use({"histories": "-good.jsonl\n\na/**/*.jsonl\n"})
        self.assert_result(job, 1, "invalid")
        self.assertEqual((self.count_in_junit(job, "testcase"), self.count_in_junit(job, "failure")), (2, 1))
        self.assertIn(r"| a/b/\$(touch x) \<b>\|.jsonl | invalid | dequeue", job.summary)
        self.assertIn("history-1-__touch_x___b__.jsonl", *job.artifacts.values())
        self.assertFalse((self.workspace / "x").exists())
        self.assertNotIn("sudo", job.calls)

    def test_build_is_cached_after_a_failure_until_a_source_changes(self) -> None:
        inputs = {"histories": str(EXAMPLES / "queue-twice.jsonl"), "packages": "etcd"}
        first = self.use(inputs)
        self.assertIn("setup --no-master etcd action\n", first.calls)
        self.assertIn("-DASSAY_MASTER=OFF", first.calls)
        second = self.use(inputs)
        self.assert_result(second, 1, "invalid")
        self.assertNotIn("cmake", second.calls)
        self.assertIn("-DASSAY_MASTER=ON", self.use(inputs | {"master": "true"}).calls)
        (self.action / "new.c").touch()
        self.assertIn("cmake", self.use(inputs).calls)

    def test_toolchain_is_installed_only_for_a_build_that_lacks_it(self):
        inputs = {"histories": str(EXAMPLES / "queue-twice.jsonl")}
        old = self.use(inputs, OLD_TOOLCHAIN="1")
        self.assert_result(old, 1, "invalid")
        self.assertIn("micromamba is installed", old.log)
        self.assertRegex(old.calls, r"install-toolchain .*/toolchain\ncmake ")
        cached = self.use(inputs, OLD_TOOLCHAIN="1")
        recent = self.use(inputs | {"master": "true"})
        self.assertIn("cmake", recent.calls)
        for job in cached, recent:
            self.assertNotIn("micromamba", job.log)
            self.assertNotIn("install-toolchain", job.calls)

    def publish(self, program):
        """Serves a release whose `assay` is the given script. Returns its folder and the runner's variables."""
        name = f"assay-7.8.9-linux-{os.uname().machine}"
        folder = self.scratch / "server/team/assay/releases/download/v7.8.9"
        write_script(self.scratch / name / "bin/assay", program)
        archive = Path(shutil.make_archive(str(folder / name), "gztar", self.scratch, name))
        (folder / "SHA256SUMS").write_text(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.scratch / "server")
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.github = {"github.action_repository": "team/assay", "github.action_ref": "v7.8.9"}
        return folder, {"GITHUB_SERVER_URL": f"http://127.0.0.1:{server.server_port}"}

    def assert_built(self, reason, variables, **inputs):
        shutil.rmtree(self.scratch / "cache", ignore_errors=True)
        job = self.use({"histories": str(EXAMPLES / "queue.jsonl")} | inputs, **variables)
        self.assert_result(job, 0, "valid")
        self.assertIn("cmake --build", job.calls)
        self.assertNotRegex(job.calls, "assay check|--no-build")
        self.assertIn(reason, job.log)
        return job

    def test_archive_is_used_only_for_its_tag(self):
        _, variables = self.publish(RECORD + 'exec "$BIN/assay" "$@"')
        job = self.use({"histories": str(EXAMPLES / "queue-twice.jsonl"), "packages": "etcd"}, **variables)
        self.assert_result(job, 1, "invalid")
        self.assertIn("setup --no-build etcd action\nassay check ", job.calls)
        self.assertFalse((self.scratch / "cache").exists())
        self.assertIn("-DASSAY_MASTER=ON", self.assert_built("", variables, master="true").calls)
        for reference in ("main", "v7.8.8", "0" * 40):
            self.github["github.action_ref"] = reference
            self.assert_built("not used as @v7.8.9", variables)

    def test_unusable_archive_gives_a_build(self):
        folder, variables = self.publish(RECORD + "exit 127")
        self.assert_built("does not run on this machine", variables)
        for sums in ("", f"{'0' * 64}  {next(folder.glob('*.gz')).name}\n"):
            (folder / "SHA256SUMS").write_text(sums)
            self.assertNotIn("assay --version", self.assert_built("does not match its checksum", variables).calls)
        next(folder.glob("*.gz")).unlink()
        self.assert_built("cannot be downloaded", variables)

    def test_runner_is_changed_only_when_allowed(self) -> None:
        # The unknown flag ends `assay run` at once, after the preparation.
        inputs = {"system": str(ROOT / "examples/toy"), "arguments": "'--$(touch x)'"}
        sysctl = "sudo -n sysctl -w kernel.apparmor_restrict_unprivileged_userns=0\n"
        job = self.use(inputs)
        self.assert_result(job, 64, "error")
        self.assertIn("--$(touch x)", job.log)
        self.assertFalse((self.workspace / "x").exists())
        self.assertIn(sysctl, job.calls)
        for device in ("/dev/fuse", "/dev/net/tun"):
            self.assertEqual(f"sudo -n chmod a+rw {device}\n" in job.calls, os.path.exists(device))
        self.assertNotIn(sysctl, self.use(inputs, RESTRICTED="0").calls)
        self.assertNotIn("sudo", self.use(inputs, RUNNER_ENVIRONMENT="self-hosted").calls)
        self.assertNotIn("sudo", self.use(inputs | {"prepare-runner": "false"}).calls)
        job = self.use(inputs | {"prepare-runner": "true"}, RUNNER_ENVIRONMENT="self-hosted", SUDO_STATUS="1")
        self.assertIn("::warning title=Assay::'sudo sysctl", job.log)
        self.assert_result(job, 64, "error")

    def test_invalid_inputs_fail_before_anything_is_installed(self) -> None:
        cases = [
            ({"system": ""}, "set the input 'system'"),
            ({"histories": "."}, "not both"),
            ({"system": "", "histories": "*.edn"}, "'*.edn' matches no file"),
            ({"system": "missing\n::warning::injected"}, "'missing%0A::warning::injected' is not in"),
            ({"seeds": "5..1"}, "input 'seeds'"),
            ({"seeds": "$(touch x)"}, "input 'seeds'"),
            ({"arguments": "--name 'open"}, "unmatched quote"),
            ({"arguments": "--store=elsewhere"}, "must not contain --store"),
            ({"arguments": "-h"}, "must not contain -h"),
            ({"shard": "1/2"}, "needs the input 'for'"),
            ({"merge": "shards/*"}, "input 'merge'"),
            ({"with-cores": "yes"}, "input 'with-cores'"),
            ({"packages": "../x"}, "input 'packages'"),
            ({"master": "yes"}, "input 'master'"),
            ({"prepare-runner": "maybe"}, "input 'prepare-runner'"),
        ]
        for inputs, message in cases:
            with self.subTest(inputs):
                job = self.use({"system": "."} | inputs)
                self.assertEqual((job.status, job.calls, job.artifacts), (64, "", {}), job.log)
                self.assertEqual((job.outputs["verdict"], self.count_in_junit(job, "error")), ("error", 1))
                self.assertIn("Nothing was tested. Exit code: 64.", job.summary)
                self.assertRegex(job.log, rf"\A::error title=Assay::.*{re.escape(message)}.*\n\Z")


if __name__ == "__main__":
    BIN = Path(sys.argv.pop(1)).resolve()
    unittest.main()
