"""Runs jobs one after another and appends a record for each to results.jsonl.

SIGINT, SIGTERM and SIGHUP stop the current job with SIGTERM, so `assay` heals its faults and checks the history it has
recorded. No further job is started, and the reports are still written. If the script is killed, the kernel sends SIGTERM to
the current job.
"""

import math
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Container, Iterable
from pathlib import Path

from . import checkout, quoting
from .escape import as_text, one_line
from .files import Record, lock_until_exit, mark_running, read_text, replace_file, scan_records, to_json, write_lines
from .jobs import CLUSTER_KINDS, SIMULATOR_KINDS, Job
from .records import PASSING_VERDICTS, Finished, find_violation, log_files, read_result, verdict
from .script import STOP_SIGNALS, log, on_signals, shell_status, write_line
from .skips import Skip, enforce
from .stored import recover_result, stored_runs

PACKS_MAX = 20
SHUTDOWN_SECONDS = 120  # between SIGTERM and SIGKILL
SCRIPT_KINDS = ("gallery", "tests", "journal", "table", "long", "vm", "mutants", "defects")
TIMED_OUT = 124  # the exit code of timeout(1)


def reason_to_skip(job: Job, program: str) -> str | None:
    if job.kind in SCRIPT_KINDS and not os.access(program, os.X_OK):
        return f"{program} is missing"
    if job.kind == "vm" and not os.access(f"{checkout.VM_IMAGE}/box.img", os.R_OK):
        return "the virtual machine image is missing: run ci/setup vm and sudo vagrant/build-box"
    return None


class Runner:
    def __init__(self, directory: Path, processors: int | None = None, kept: Iterable[Record] = (),
                 allowed_skips: list[Skip] | None = None) -> None:
        """Creates the output directory. `processors` limits the parallelism of a job. The jobs of `kept` are not run again."""
        self.directory = directory
        self.store = directory / "store"
        self.processors = processors
        self.allowed_skips = allowed_skips
        self.records = list(kept)
        self.interrupted = False
        self.child: subprocess.Popen[bytes] | None = None
        for name in ("logs", "packs", "store"):
            (directory / name).mkdir(parents=True, exist_ok=True)
        mark_running(directory)
        replace_file(directory / "results.jsonl", map(to_json, self.records))

    def run(
        self,
        jobs: list[Job],
        budget_seconds: float = math.inf,
        unbudgeted_kinds: Container[str] = (),
        after_job: Callable[[], None] = lambda: None,
    ) -> None:
        """Runs each job that is expected to finish within the budget or whose kind is exempt from it."""
        on_signals(self.interrupt, *STOP_SIGNALS)
        started = time.monotonic()
        done = {record["cell"] for record in self.records}
        for job in jobs:
            fits = int(time.monotonic() - started) + job.seconds <= budget_seconds or job.kind in unbudgeted_kinds
            if fits and job.name not in done and not self.interrupted:
                self.run_job(job)
                after_job()
        if not_started := len(jobs) - len(self.records):
            log(f"{not_started} jobs were not started")

    def interrupt(self) -> None:
        if self.child:
            self.child.terminate()
        if not self.interrupted:
            log("interrupted: stopping the current job, then writing the reports")
        self.interrupted = True

    def run_job(self, job: Job) -> None:
        started = time.monotonic()
        arguments = quoting.split(job.command)
        reason = reason_to_skip(job, arguments[0])
        if reason:
            result = verdict("skipped", reason)
        else:
            earlier_runs = stored_runs(self.store)
            result = self.execute(job, arguments + self.extra_flags(job))
            if result["verdict"] not in ("invalid", *PASSING_VERDICTS):
                result = self.salvage(job, result, sorted(stored_runs(self.store) - earlier_runs))
            elif job.kind == "search" and result["verdict"] != "invalid":  # A search keeps a few runs even if it passes.
                for run in stored_runs(self.store) - earlier_runs:
                    shutil.rmtree(run, ignore_errors=True)
            if self.interrupted:
                result["interrupted"] = True
            # The record carries the data for merging, so the machine that merges needs no other file.
            part = self.part_file(job)
            if part and part.is_file() and "totals" in result:
                result["part"] = read_text(part)
            try:
                self.delete_or_pack_run(job, result)
            except OSError as error:
                log(f"the run of {job.name} is not packed: {error}", 2)
        self.add({"cell": job.name, "command": job.command, "seconds": time.monotonic() - started} | result)

    def part_file(self, job: Job) -> Path | None:
        """Returns the file in which a part of a split job leaves the data for merging."""
        part = job.name.split("/")[-1]
        files = {"seeds": self.store / f"seeds-{part}.json", "mutants": self.store / "mutants" / f"mutants-{part}.jsonl"}
        return files.get(job.kind)

    def extra_flags(self, job: Job) -> list[str]:
        """Returns the flags for output and parallelism, which are not needed to reproduce the job."""
        parallelism = ["--jobs", str(self.processors)] if self.processors else []
        if job.kind in ("run", "search", "canary") or job.name == "vm/vagrant":
            return ["--json", "--store", str(self.store)]
        if job.kind in SIMULATOR_KINDS:
            part = ["--part", str(self.part_file(job))] if job.kind == "seeds" else []
            return ["--json", "--details", "1", "--store", str(self.store), *parallelism, *part]
        if job.kind in ("mutants", "defects"):
            return ["--json", "--output", str(self.store / job.kind), *parallelism]
        return []

    def execute(self, job: Job, arguments: list[str]) -> Record:
        # timeout(1) forwards signals to the job's whole process group, and enforces the limits even if this script is killed.
        supervisor = ["setpriv", "--pdeathsig", "TERM", "timeout", f"--kill-after={SHUTDOWN_SECONDS}", str(job.limit_seconds)]
        stdout, stderr = log_files(self.directory, job.name)
        started = time.monotonic()
        with open(stdout, "wb") as output, open(stderr, "wb") as errors:
            lock_until_exit(output.fileno())  # The job inherits the lock, which shows whether it has outlived this script.
            self.child = subprocess.Popen(supervisor + arguments, stdin=subprocess.DEVNULL, stdout=output, stderr=errors)
        if self.interrupted:  # The signal may have arrived before self.child was set.
            self.child.terminate()
        status = shell_status(self.child.wait())
        self.child = None
        seconds = time.monotonic() - started

        if status in (TIMED_OUT, 128 + signal.SIGKILL):
            if seconds >= job.limit_seconds:
                return verdict("failed", f"the job timed out after {job.limit_seconds} s")
            return verdict("failed", f"the job was killed after {int(seconds)} s, possibly because it ran out of memory")
        if status - 128 in STOP_SIGNALS:
            return verdict("unknown", f"the job was stopped by signal {status - 128}") | {"interrupted": True}
        return read_result(job.kind, Finished(status, stdout, stderr))

    def salvage(self, job: Job, result: Record, runs: list[Path]) -> Record:
        """Adds what a job left behind before it failed or was stopped: a violation, or else its unfinished run."""
        stored = [recover_result(f"{checkout.BIN}/assay", run) for run in runs if job.kind in CLUSTER_KINDS]
        violation = find_violation(job.kind, scan_records(log_files(self.directory, job.name)[0]) + stored)
        if violation:
            return result | violation | {"sentence": f"{violation['sentence']}\nIn addition: {result['sentence']}"}
        return {"run": str(runs[-1])} | result if runs else result

    def delete_or_pack_run(self, job: Job, result: Record) -> None:
        """Deletes the large directory of a run that passed. Packs any other run, and sets the member `pack` of its result."""
        run = result.get("run")
        if not isinstance(run, str) or not run.startswith(f"{self.store.resolve()}/"):
            return
        packs = self.directory / "packs"
        if result["verdict"] in PASSING_VERDICTS:
            shutil.rmtree(run, ignore_errors=True)
        elif len(os.listdir(packs)) < PACKS_MAX:
            pack = str(packs / f"{job.name.replace('/', '-')}.tar.gz")
            command = [f"{checkout.BIN}/assay", "pack", run, "--output", pack]
            with open(log_files(self.directory, job.name)[1], "ab") as errors:
                if subprocess.run(command, stdout=subprocess.DEVNULL, stderr=errors).returncode == 0:
                    result["pack"] = pack

    def add(self, record: Record) -> None:
        record = enforce(record, self.allowed_skips)
        self.records.append(record)
        write_lines(self.directory / "results.jsonl", [to_json(record)], "a")
        line = f"{record['cell']}  {record['verdict']}  {int(record['seconds'])} s"
        if record["verdict"] not in PASSING_VERDICTS:
            line += ": " + as_text(record["sentence"]).replace("\n", " ")
        write_line(line)
        for warning in record.get("warnings", []):
            write_line(f"  warning: {one_line(warning)}")
