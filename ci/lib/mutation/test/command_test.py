"""Runs ci/tools/mutate from the command line, in a tiny checkout where the outcome of every mutant is known."""
import json
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from mutation.test import needs

ROOT = Path(__file__).resolve().parents[4]
FILE = "master/raft/toy.c"
TOY = {
    ".gitignore": "/build/\n",
    "ci/tools/equivalent-mutants/raft.txt": "",
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(toy C)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
enable_testing()
add_subdirectory(master)
add_subdirectory(simulator)
""",
    "master/CMakeLists.txt": """add_library(core raft/toy.c)
add_library(other worker/other.c)
add_executable(assay-master main.c)
target_link_libraries(assay-master core)
add_executable(test-master-toy test/toy_test.c)
target_link_libraries(test-master-toy core criterion)
set_target_properties(test-master-toy PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
add_test(NAME master-toy COMMAND test-master-toy --jobs 1)
""",
    "simulator/CMakeLists.txt": "add_executable(assay main.c)\ntarget_link_libraries(assay core)\n",
    "master/main.c": "int main(void) {}\n",
    "master/worker/other.c": "void release(void *memory) {}\nvoid tested(void) {}\n",  # same names as in another library
    FILE: """#include <stdlib.h>
int tested(int a, int b) { return a < b; }
int simulated(int a, int b) { return a > b; }
int only_in_a_failing_test(int a, int b) { return a == b; }
void release(void *memory) { free(memory); }
int same(int a) { int unused = 0; return a; }
""",
    "master/test/toy_test.c": """#include <criterion/criterion.h>
#include <stdlib.h>
int tested(int, int), only_in_a_failing_test(int, int);
void release(void *);
Test(toy, passes) { cr_assert(!tested(1, 1)); }
Test(toy, fails) { cr_assert(only_in_a_failing_test(1, 1) == 2); }
Test(toy, releases) { for (int i = 0; i < 9; i++) release(malloc(9)); }
""",
    "simulator/main.c": r"""#include <stdio.h>
int simulated(int, int), only_in_a_failing_test(int, int);
int main(int count, char **words) {
  int first, last;
  if (sscanf(words[3], "%d..%d", &first, &last) == 1)
    last = first;
  if (first <= 170 && last >= 170 && simulated(1, 1))
    puts("{\"seed\":170,\"kind\":\"history\",\"text\":\"\"}");
  printf("{\"seeds\":1,\"digest\":\"%d\"}\n", first == 777 && only_in_a_failing_test(1, 1));
}
""",
}


class CommandTest(unittest.TestCase):
    root: Path

    @classmethod
    def setUpClass(cls) -> None:
        needs.libclang()
        needs.programs("ld.lld")
        needs.bubblewrap()
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="a checkout ")))
        shutil.copytree(ROOT / "ci/lib/mutation", cls.root / "ci/lib/mutation")
        (cls.root / "ci/tools").mkdir()
        for name in ("ci/tools/mutate", "CMakePresets.json"):
            shutil.copy(ROOT / name, cls.root / name)
        for name, text in TOY.items():
            (cls.root / name).parent.mkdir(parents=True, exist_ok=True)
            (cls.root / name).write_text(text)
        subprocess.run(["git", "init", "--quiet"], cwd=cls.root, check=True)

    def tearDown(self) -> None:
        self.assertEqual((self.root / FILE).read_text(), TOY[FILE])
        self.assertFalse((self.root / "build/release").exists())

    def mutate(self, code: int, *arguments: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([self.root / "ci/tools/mutate", *arguments], cwd=self.root, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def records(self, code: int, *arguments: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.mutate(code, "--json", *arguments).stdout.splitlines()]

    def test_outcomes_are_correct_with_parts_after_a_kill_and_with_again(self) -> None:
        every = ["--all", "--seeds", "1..200", "--output", "build/parts", "--part"]
        self.mutate(0, *every, "2/2")
        self.assertEqual(self.records(2, "--summary", "build/parts")[-1]["missing"], 3)
        self.mutate(1, *every, "1/2", "--jobs", "1")
        part = self.root / "build/parts/mutants-1-of-2.jsonl"
        part.write_bytes(part.read_bytes()[:-9])  # simulates a kill in the middle of a line
        self.assertIn("1 of 3 mutants remain to be tested", self.mutate(1, *every, "1/2").stderr)
        *records, totals = self.records(1, "--summary", "build/parts", "build/parts")
        self.assertEqual([(record["name"].split(":")[1], record.get("by", record["outcome"])) for record in records],
                         [("tested", "test"), ("simulated", "simulator"), ("only_in_a_failing_test", "survived"),
                          ("release", "sanitizer"), ("same", "same-code")])
        self.assertEqual((totals["mutants"], totals["percent"], totals["missing"]), (4, 75.0, 0))

        labels = self.root / "ci/tools/equivalent-mutants/raft.txt"
        for label, percent in (("equivalent", 100.0), ("speed-only", 75.0)):
            labels.write_text(f"{records[2]['name']} {label} for a reason\n")
            self.assertEqual(self.records(0, "--summary", "build/parts")[-1]["percent"], percent)
        labels.write_text("")

        test = self.root / "master/test/toy_test.c"
        test.write_text(test.read_text().replace("== 2", "== 1"))
        totals = self.records(0, "--again", "build/parts", "--seeds", "1..200")[-1]
        self.assertEqual((totals["percent"], totals["caught_when_tried_again"]), (100.0, 1))
        self.mutate(0, f"{FILE}:same", "--seeds", "1..200", "--output", "build/parts")
        self.assertIn("different sources or flags", self.mutate(3, "--summary", "build/parts").stderr)

    def test_a_mutant_in_a_failing_group_is_caught_only_if_it_fails_alone(self) -> None:
        """Seed 150 fails with one mutant, and seed 50 with any two of three others. One mutant does not compile."""
        simulator, functions = self.root / "simulator/main.c", ("guard_1", "guard_2", "guard_3", "late")
        self.addCleanup(simulator.write_text, TOY["simulator/main.c"])
        simulator.write_text(TOY["simulator/main.c"].replace("  if (first <= 170", r"""
  int guard_1(int, int), guard_2(int, int), guard_3(int, int), late(int, int);
  if (guard_1(1, 1) + guard_2(1, 1) + guard_3(1, 1) > 1 && first <= 50 && last >= 50)
    puts("{\"seed\":50,\"kind\":\"history\",\"text\":\"\"}");
  if (late(1, 1) && first <= 150 && last >= 150)
    puts("{\"seed\":150,\"kind\":\"history\",\"text\":\"\"}");
  if (first <= 170"""))
        (self.root / FILE).write_text(TOY[FILE] + "".join(f"int {name}(int a, int b) {{ return a < b; }}\n" for name in functions)
                                      + "int refused(int a) { return sizeof(char[sizeof a - 4]); }\n")
        records = self.records(1, *(f"{FILE}:{name}" for name in (*functions, "refused")), "--seeds", "1..200")[:-1]
        (self.root / FILE).write_text(TOY[FILE])
        self.assertEqual([record.get("seed", record["outcome"]) for record in records[:4]], [*3 * ["survived"], 150])
        self.assertEqual(sorted(record["outcome"] for record in records[4:]), ["does-not-compile", "survived"])

    def test_no_tests_runs_only_the_simulator(self) -> None:
        records = self.records(1, f"{FILE}:tested", f"{FILE}:simulated", "--no-tests", "--seeds", "1..200")[:-1]
        self.assertEqual([record.get("seed", record["outcome"]) for record in records], ["survived", 170])

    def test_wrong_usage_names_its_cause(self) -> None:
        for arguments, cause in ((["--part", "3/2", "--all"], "not a part"), (["--seed", "3", "--all"], "--count"),
                                 (["--all", "--keep", "build/x"], "cannot be combined"), ([f"{FILE}:missing"], "--list"),
                                 (["--all", "--work", "master/x"], "treated as source"), (["--summary", "ci"], "no results"),
                                 (["--patches", "ci"], "neither a patch"), (["--json"], "select the defects"),
                                 (["--patches", "no.patch"], "no.patch does not exist"),
                                 (["--patches", "ci", "--keep", "ci/tools/mutate"], "--keep: "),
                                 (["--all", "--output", "ci/tools/mutate/below"], "is not a directory"),
                                 (["--all", "--seeds", "0"], "neither a seed")):
            self.assertIn(cause, self.mutate(64, *arguments).stderr)

    def test_show_prints_a_valid_patch_and_a_stale_patch_is_reported(self) -> None:
        folder = self.root / "build/patches"
        folder.mkdir(parents=True)
        for name in ("simulated", "tested"):
            (folder / f"{name}.patch").write_text(self.mutate(0, "--show", f"{FILE}:{name}").stdout)
        self.mutate(0, "--patches", str(folder), "--check")
        (folder / "stale.patch").write_text((folder / "tested.patch").read_text().replace("stdlib", "stdio"))
        self.assertIn("stale.patch does not apply", self.mutate(2, "--patches", str(folder), "--check").stdout)
        *records, totals = self.records(1, "--patches", str(folder), "--keep", "build/kept")
        self.assertEqual([(record["name"], record["outcome"], record.get("seed")) for record in records],
                         [("simulated", "caught", 170), ("stale", "does-not-apply", None), ("tested", "survived", None)])
        self.assertEqual((totals["caught"], totals["median_seeds"]), (1, None))
        kept = subprocess.run([self.root / "build/kept/simulated/assay", "sim", "--seeds", "1..200"], capture_output=True)
        self.assertIn(b"history", kept.stdout)
        self.assertEqual(shlex.split(records[0]["command"])[1:], ["sim", "--seeds", "170"])

    def test_an_unwritable_directory_is_reported_with_its_flag(self) -> None:
        # Not even root can create files in /proc/sys.
        done = self.mutate(64, "--all", "--output", "/proc/sys/no/such")
        self.assertIn("--output: /proc/sys is not writable", done.stderr)

    def test_a_malformed_patch_is_reported_with_a_hint(self) -> None:
        patch = self.root / "build/wrong.patch"
        patch.parent.mkdir(exist_ok=True)
        bare = self.mutate(0, "--show", f"{FILE}:tested").stdout.replace("- a/", "- ").replace("+ b/", "+ ")
        for text, hint in (("", "unified diff"), ("junk\n", "unified diff"), (bare, "begin with a/ and b/")):
            patch.write_text(text)
            self.assertIn(hint, self.mutate(2, "--patches", str(patch), "--check").stdout)

    def test_a_miss_reports_whether_the_digest_changed_and_a_catch_prints_its_command(self) -> None:
        folder = self.root / "build/reported"
        folder.mkdir(parents=True)
        for name in ("only_in_a_failing_test", "simulated", "tested"):
            (folder / f"{name}.patch").write_text(self.mutate(0, "--show", f"{FILE}:{name}").stdout)
        missed = ["--patches", str(folder), "--output", str(folder), "--seeds", "777"]
        self.assertEqual([record["other_digest"] for record in self.records(1, *missed)[:-1]], [True, False, False])
        self.assertRegex(self.mutate(1, *missed).stdout, "MISSED.*changed the simulation.*\n.*MISSED.*simulation was unchanged")
        found = self.mutate(0, "--patches", str(folder / "simulated.patch"), "--output", str(folder)).stdout
        command = next(line for line in found.splitlines() if "again: " in line).partition("again: ")[2]
        again = subprocess.run(command, shell=True, cwd=self.root, capture_output=True, text=True)
        self.assertIn('{"seed":170', again.stdout, again.stderr)
