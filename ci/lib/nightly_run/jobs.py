"""The catalogue of jobs. No function here runs a job, and the same arguments always give the same jobs."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

from . import checkout
from .quoting import quote
from .script import Failure

ASSAY = f"{quote(checkout.BIN)}/assay"
ASSAY_WITH_BUGS = f"{quote(checkout.BUGS_BIN)}/assay"
SCRIPTS = quote(checkout.SCRIPTS)
TOOLS = quote(checkout.TOOLS)

CLUSTER_KINDS = ("run", "vm")
SIMULATOR_KINDS = ("simulator", "guided", "seeds")
WORKLOADS = ("mixed", "register", "names", "moves", "blocks", "batches")
FAULT_MIXES = ("standard", "brutal", "journal", "network", "storage", "process", "time", "members", "swarm")
FOCUSED_RUNS = {  # WORKLOAD/NAME: flags
    # The store is always writing, and each write has several files, so that most crashes interrupt one.
    "names/crashes": "--nemesis kill-one,kill-all,disk-power-loss-one,disk-slow-all --fault-interval 500ms --fault-duration 300ms"
                     " --master-flag=--limit=write_size=8192 --master-flag=--limit=own_file_rows=1",
    "moves/disks": "--nemesis journal --fault-interval 1s --fault-duration 1s",
    "batches/stalls": "--nemesis partition,pause,disk-slow-primary --reads any --request-timeout 300ms --fault-interval 1s"
                      " --fault-duration 1s",
    "data/power-loss": "--nemesis disk-power-loss-all --rate 1000 --fault-interval 2s --fault-duration 500ms",
}
SAFE_FENCES = {  # fence: further flags. `look` is safe only without the fault store-late.
    "slots": "",
    "look": " --faults network,process,disk,clock,snapshot,zookeeper,store-slow,store-hang,store-error,store-full",
}
JOURNALS = ("raft", "shared")
CANARIES = ("local-reads", "early-ack", "no-fsync")
CHECK_SECONDS = {"lint": 1200, "docs": 400, "bugs": 600, "asan": 3000, "asan-search": 900, "tsan": 600, "fuzz": 1000,
                 "packages": 600}

RUN_OVERHEAD_SECONDS = 15  # for starting the cluster, the fault-free load, comparing the replicas and checking
SEEDS_PER_PART = 2000
DEFAULT_MUTANTS = 30
ALL_MUTANTS_ESTIMATE = 26000  # only determines the number of parts and their time


@dataclass(frozen=True)
class Job:
    """A line "NAME SECONDS COMMAND" of `ci/nightly --list` and tasks.txt."""

    name: str  # KIND/...; the name of a run ends in its seed, and the name of a part of a split job in /I-of-N
    seconds: int  # expected duration
    command: str  # quoted for bash

    @staticmethod
    def parse(line: str) -> "Job":
        name, seconds, command = line.split(" ", 2)
        return Job(name, int(seconds), command)

    def __str__(self) -> str:
        return f"{self.name} {self.seconds} {self.command}"

    @property
    def kind(self) -> str:
        return self.name.split("/")[0]

    @property
    def limit_seconds(self) -> int:
        """The time after which the job is stopped and fails."""
        return self.seconds * 3 + 300


def total_seconds(jobs: list[Job]) -> int:
    return sum(job.seconds for job in jobs)


def has_kind(jobs: list[Job], kind: str) -> bool:
    return any(job.kind == kind for job in jobs)


def cluster_runs(base_seed: int, first: int, count: int, load_seconds: int) -> list[Job]:
    """Returns `count` runs of an endless sequence, starting at index `first`.

    Each block of 9 runs covers every fault mix and every workload, and each block of 54 covers every pair of them. In every
    second run clients read from any node, so each mix alternates between the two read modes from block to block.
    """
    jobs = []
    for n in range(first, first + count):
        mix = FAULT_MIXES[n % 9]
        workload = WORKLOADS[(n % 9 + n // 9) % 6]
        nodes = 5 if n // 3 % 2 else 3
        reads = " --reads any" if n % 2 else ""
        seed = base_seed * 1000 + n + 1
        command = f"{ASSAY} run --nodes {nodes} --time {load_seconds}s --workload {workload}{reads} --nemesis {mix} --seed {seed}"
        jobs.append(Job(f"run/{workload}/{mix}/{seed}", load_seconds + RUN_OVERHEAD_SECONDS, command))
    return jobs


def focused_runs(base_seed: int, load_seconds: int) -> list[Job]:
    """Returns runs with frequent faults and small limits, for code that the simulator lacks: RocksDB, files, sockets, workers."""
    jobs = []
    for n, (name, flags) in enumerate(FOCUSED_RUNS.items()):
        seed = base_seed * 1000 + 999 - n  # cluster_runs() counts up
        # The availability bounds are those of the production limits.
        command = (f"{ASSAY} run --time {load_seconds}s --workload {name.split('/')[0]} {flags} --availability report"
                   f" --master-flag=--small-limits={seed} --seed {seed}")
        jobs.append(Job(f"run/{name}/{seed}", load_seconds + RUN_OVERHEAD_SECONDS, command))
    return jobs


def crash_points(seed: int, seconds: int) -> Job:
    """Crashes the master at the file operations of its journal, as for any other system."""
    command = (f"{ASSAY} run --time {seconds}s --nemesis crash-point --fault-duration 1s --rate 2000 --require compaction"
               f" --seed {seed}")
    return Job(f"run/mixed/crash-point/{seed}", seconds + RUN_OVERHEAD_SECONDS, command)


def searches(seed: int, seconds: int) -> list[Job]:
    """Searches the master with each journal, as a team searches its own system: half of the time goes to rounds."""
    return [Job(f"search/{journal}/{seed}", seconds + RUN_OVERHEAD_SECONDS,
                f"{ASSAY} run --for {seconds}s --journal {journal} --seed {seed * 1000}")
            for journal in JOURNALS]


def regression_schedules(seed: int) -> list[Job]:
    """Returns a one-minute run for each schedule that once exposed a bug in the master."""
    jobs = []
    for file in sorted(Path("nemesis/corpus").glob("*.json")):
        nodes = json.loads(file.read_bytes())["nodes"]
        command = f"{ASSAY} run --nodes {nodes} --time 60s --schedule {file} --seed {seed}"
        jobs.append(Job(f"run/mixed/{file.stem}/{seed}", 60 + RUN_OVERHEAD_SECONDS, command))
    return jobs


def timed_seeds(first: int, last: int, seconds: int) -> Job:
    """Simulates as many of the seeds as can be started within the time."""
    return Job(f"simulator/{first}..{last}", seconds, f"{ASSAY} sim --seeds {first}..{last} --time-budget {seconds}s")


def timed_shared_seeds(first: int, last: int, seconds: int) -> list[Job]:
    """Like timed_seeds(), but with the shared journal, once for each of its safe fences."""
    command = f"{timed_seeds(first, last, seconds).command} --journal shared"
    return [Job(f"simulator/{fence}/{first}..{last}", seconds, f"{command} --fence {fence}{flags}")
            for fence, flags in SAFE_FENCES.items()]


def count_parts(count: int, default_size: int, requested: int | None) -> int:
    return min(requested or (count + default_size - 1) // default_size, count)


def seed_range(first: int, last: int, requested_parts: int | None) -> list[Job]:
    """Simulates every seed of the range, split into parts."""
    count = last - first + 1
    parts = count_parts(count, SEEDS_PER_PART, requested_parts)
    jobs = []
    for index in range(parts):
        seeds = f"{first + count * index // parts}..{first + count * (index + 1) // parts - 1}"
        name = f"seeds/{first}..{last}/{index + 1}-of-{parts}"
        jobs.append(Job(name, 10 + count // parts // 25, f"{ASSAY} sim --seeds {seeds}"))
    return jobs


def guided_search(seed: int, corpus: str, seconds: int) -> Job:
    """Continues the guided search from the corpus that earlier nightly runs have built."""
    return Job(f"guided/{seed}", seconds, f"{ASSAY} sim --corpus {quote(corpus)} --seed {seed} --time-budget {seconds}s")


def mutants(seed: int, amount: str, requested_parts: int | None = None) -> list[Job]:
    """Tests a random sample of `amount` mutants, or all mutants of master/ if `amount` is "all"."""
    if amount == "all":
        count, selection, part_size = ALL_MUTANTS_ESTIMATE, "--all", 1000
    else:
        count, selection, part_size = int(amount), f"--seed {seed} --count {amount}", DEFAULT_MUTANTS
    parts = count_parts(count, part_size, requested_parts)
    seconds = 300 + 10 * (count // parts)
    return [
        Job(f"mutants/{amount}/{part}-of-{parts}", seconds, f"{TOOLS}/mutate {selection} --part {part}/{parts}")
        for part in range(1, parts + 1)
    ]


def canaries(seed: int) -> list[Job]:
    """Looks for the planted bugs: for all of them in the simulator, and for a few on real processes, which takes longer."""
    places = {"simulator": "simulator --ranges 1 --seeds 2000 --range-budget 60s"}
    places |= {bug: f"processes --bug {bug} --tries 1 --minutes 4 --first-seed {seed}" for bug in CANARIES}
    return [Job(f"canary/{name}", 45, f"{ASSAY_WITH_BUGS} bugs --where {place}") for name, place in places.items()]


def gallery(seed: int) -> Job:
    """Reproduces one published bug of another system. The seed selects the bug."""
    table = subprocess.run(["bash", "-c", "source ci/lib/gallery.sh && gallery_rows"], stdout=subprocess.PIPE, encoding="utf-8")
    names = [row.split("\t")[0] for row in table.stdout.splitlines()]
    if not names:
        raise Failure("ci/lib/gallery.sh found no rows in the gallery")
    name = names[seed % len(names)]
    return Job(f"gallery/{name}", 240, f"{TOOLS}/gallery {name} --runs 3")


# The simulator must find the defect of each patch.
DEFECTS = Job("defects/written", 600, f"{TOOLS}/mutate --patches simulator/defects simulator/defects/reach")
# Every fault must take effect, and must be gone after healing.
FAULT_TABLE = Job("table/faults", 280, f"{SCRIPTS}/faults")
# Each disk call of the master fails in turn.
DISK_PLACES = Job("table/disk-places", 900, f"{SCRIPTS}/disk-places")
LONG = [Job("long/scale", 1500, f"{TOOLS}/scale 20000000 --fresh"), Job("long/soak", 2100, f"{TOOLS}/soak --time 30m")]
VIRTUAL_MACHINES = [Job("vm/faults", 900, f"{SCRIPTS}/faults-vm"), Job("vm/vagrant", 1200, f"{SCRIPTS}/vagrant")]
# All tiers of tests, and the checks that need other builds. Each of these jobs builds what it needs.
TESTS = [
    Job("tests/all", 6000, f"{SCRIPTS}/test --all"),
    *(Job(f"tests/{check}", seconds, f"{SCRIPTS}/check {check}") for check, seconds in CHECK_SECONDS.items()),
]
