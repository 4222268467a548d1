"""ci/gate: a nightly run with a fixed list of jobs."""

from pathlib import Path

from . import checkout, jobs, resume
from .ending import run_here
from .jobs import SCRIPTS, Job
from .quoting import quote
from .report import Overview
from .runner import Runner
from .script import UsageError, log, now, write_line

TITLE = "Assay, gate"
SEED = 1
LOAD_SECONDS = 40
SEEDS = 6000
MACHINE = Job("tests/machine", 5, f"{SCRIPTS}/check machine")
# Tests of code that could lose data, and that neither the simulator nor the runs reach. NAME: (seconds, tests)
JOURNAL_TESTS = {
    "restore": (150, ("e2e-restore",)),  # The time includes building all tests.
    "snapshot-transfer": (90, ("e2e-snapshot", "master-reception")),
    "shared-store": (180, ("e2e-shared_journal", "e2e-files-shared_journal", "master-shared-journal", "master-shared-store")),
    "errors": (180, ("master-store-faults", "e2e-memory", "e2e-full_disk", "e2e-nemesis_membership")),
}
# Nightly tests that need no other system. They are in that tier only because .ci/run has no time for them.
LONG_TESTS = ("admin-actions", "admin-members", "admin-unrestored", "admin-upgrade", "ci-action", "ci-gate", "ci-mutate",
              "ci-nightly", "ci-nightly-endings", "ci-slurm-output", "ci-tasks", "e2e-assertions",
              "e2e-data_faults", "e2e-disk-places", "e2e-fast_time",
              "e2e-disk_space", "e2e-parallel", "e2e-released_bench", "e2e-rounds", "e2e-templates", "e2e-tokens",
              "systems-posix-run", "systems-posix-workloads", "systems-s3-run")
OMITTED = (
    "The gate leaves these to `ci/nightly`: other systems, the long calibration and the rest of the nightly tier, the linters, "
    "the master and the harness under the address sanitizer, the Debian packages, mutants, guided search and virtual machines."
)


def master_jobs(load_seconds: int, seeds: int) -> list[Job]:
    """Returns the jobs that test the master: real runs, and the simulator with each journal."""
    return [jobs.timed_seeds(1, seeds, 180), *jobs.timed_shared_seeds(1, (seeds + 1) // 2, 90),
            *jobs.focused_runs(SEED, load_seconds), *jobs.cluster_runs(SEED, 0, 9, load_seconds)]


def regex_of(*tests: str) -> str:
    return quote(f"^({'|'.join(tests)})$")


def planned_jobs() -> list[Job]:
    """Returns the jobs in their order: short ones and those that need no further build come first."""
    journal = [Job(f"journal/{name}", seconds, f"{SCRIPTS}/test --only {regex_of(*tests)}")
               for name, (seconds, tests) in JOURNAL_TESTS.items()]
    done = regex_of(*(test for _, tests in JOURNAL_TESTS.values() for test in tests))
    return [
        MACHINE,
        *jobs.canaries(SEED),
        *master_jobs(LOAD_SECONDS, SEEDS),
        jobs.crash_points(SEED, 300),
        *jobs.searches(SEED, 300),
        *journal,
        Job("tests/quick", 300, f"{SCRIPTS}/test"),
        Job("tests/docs", 300, f"{SCRIPTS}/check own-docs"),
        jobs.FAULT_TABLE,
        Job("tests/bugs", 600, f"{SCRIPTS}/check bugs"),
        Job("tests/asan", 600, f"{SCRIPTS}/check --quick asan"),
        Job("tests/tsan", 600, f"{SCRIPTS}/check tsan"),
        Job("tests/full", 900, f"{SCRIPTS}/test --tier full --except {done}"),
        Job("tests/long", 480, f"{SCRIPTS}/test --only {regex_of(*LONG_TESTS)}"),
    ]


def main(arguments: list[str], caller: str) -> int:
    planned = planned_jobs()
    if arguments == ["--list"]:
        write_line("\n".join(map(str, planned)))
        return 0
    if len(arguments) > 1 or (arguments and (not arguments[0] or arguments[0].startswith("-"))):
        raise UsageError("expected --list, a directory, or no argument")
    if arguments and arguments[0].rstrip("/").split("/")[-1] in (".", ".."):  # as rm does
        raise UsageError(f"cannot replace {arguments[0]}: give the directory's name")
    directory = Path(caller, arguments[0]) if arguments else Path("build/gate")

    resume.claim(directory)
    start = resume.Start(checkout.identity(), now())
    start, kept = resume.continue_or_clear(directory, start, [job for job in planned if job != MACHINE])
    if kept:
        log(f"continuing the gate of {start.began} after {len(kept)} finished jobs; remove {directory} to start again")
    runner = Runner(directory, kept=kept)

    def machine_is_ready() -> bool:
        runner.run_job(MACHINE)
        return bool(runner.records[-1]["verdict"] == "valid")

    overview = Overview(TITLE, str(SEED), start.began, strict=True, omitted=OMITTED)
    return run_here(runner, overview, planned, is_ready=machine_is_ready,
                    after_job=lambda: resume.require_same_checkout(directory, start))
