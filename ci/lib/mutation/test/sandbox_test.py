"""What a mutant may do, and what is left of it."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from mutation import sandbox


class SandboxTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def shell(self, script: str, cpu_s: float = 60, wall_s: float = 60) -> sandbox.Ending:
        return sandbox.run(["sh", "-c", script], self.folder, sandbox.Limits(cpu_s, wall_s))

    def test_a_loop_and_a_wait_are_ended(self) -> None:
        loop, wait = self.shell("while :; do :; done", cpu_s=0), self.shell("sleep 600", wall_s=0.1)
        self.assertEqual((loop.status != 0, loop.out_of_time, wait.status != 0, wait.out_of_time), (True, False, True, True))

    def test_memory_is_bounded(self) -> None:
        ending = self.shell(f"{sys.executable} -c 'bytes({sandbox.MEMORY_MIB + 1} << 20)'")
        self.assertIn("MemoryError", ending.output)

    def test_it_reads_its_folder_and_changes_nothing(self) -> None:
        (self.folder / "file").write_text("as it was")
        ending = self.shell(f"rm {self.folder}/file 2>/dev/null; touch {self.folder}.left; cat {self.folder}/file")
        self.assertEqual(ending.output, "as it was")
        self.assertFalse(Path(f"{self.folder}.left").exists())

    def test_what_it_forked_ends_when_we_are_killed(self) -> None:
        """The reader of a pipe hears its end when the last writer is gone."""
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        script = ("import sys, pathlib; from mutation.sandbox import run, Limits; "
                  "run(['sh', '-c', f'exec >{sys.argv[1]}/pipe; setsid sleep 600 & echo forked; sleep 600'], "
                  "pathlib.Path(sys.argv[1]), Limits(600, 600))")
        with subprocess.Popen([sys.executable, "-B", "-c", script, self.folder], cwd=Path(__file__).parents[2]) as caller:
            with pipe.open() as heard:
                self.assertEqual(heard.readline(), "forked\n")
                caller.kill()
                self.assertEqual(heard.read(), "")
