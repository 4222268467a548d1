"""Selects and orders the jobs of a nightly run for its time budget."""

import subprocess

from . import jobs
from .files import split_lines
from .jobs import Job, total_seconds
from .options import Options

FIRST_RUNS = 9  # enough to cover every fault mix and every workload
SEARCH_SECONDS_MIN = 240  # enough for each kind of fault to take effect

# The patterns of --only have bash's syntax, including forms such as !(tests/*) that fnmatch does not support.
PRINT_MATCHING_NAMES = 'while read -r name; do for pattern; do [[ $name != $pattern ]] || echo "$name"; done; done'


def all_jobs(options: Options, seed: int) -> list[Job]:
    """Returns the jobs in order of priority. The runner skips those that no longer fit into the budget."""
    budget = options.minutes * 60
    simulator = jobs.timed_seeds(seed * 100000, seed * 100000 + 99999, budget // 6)
    fixed = [jobs.guided_search(seed, options.corpus, budget // 12), jobs.gallery(seed), jobs.FAULT_TABLE]
    # The first runs get half of the time that the jobs above leave, but 10 to 60 seconds of load each.
    load_seconds = (budget - total_seconds([simulator, *fixed])) // 2 // FIRST_RUNS - jobs.RUN_OVERHEAD_SECONDS
    load_seconds = max(10, min(60, load_seconds))

    replaced = []  # jobs that --seeds or --mutants replaces; their time stays reserved
    early = jobs.cluster_runs(seed, 0, FIRST_RUNS, load_seconds) + jobs.canaries(seed)
    late = []  # jobs that a short nightly run starts only if time is left
    if options.seeds:
        replaced.append(simulator)
    else:
        early.append(simulator)
    early += fixed

    # Defects and mutants need their own build, and the virtual machines take half an hour.
    sample = jobs.mutants(seed, str(jobs.DEFAULT_MUTANTS))
    mutation = [jobs.DEFECTS] if options.mutants else [jobs.DEFECTS, *sample]
    focused = jobs.focused_runs(seed, load_seconds) + jobs.timed_shared_seeds(seed * 100000, seed * 100000 + 99999, budget // 60)
    focused += jobs.searches(seed, max(SEARCH_SECONDS_MIN, budget // 20))
    if options.minutes >= 60:
        early += focused + mutation
        replaced += sample if options.mutants else []
    else:
        late += focused + mutation
    if options.minutes >= 120:
        early += [jobs.DISK_PLACES, jobs.crash_points(seed, 600), *jobs.VIRTUAL_MACHINES]
    else:
        late += jobs.VIRTUAL_MACHINES
    if options.minutes >= 240:
        early += jobs.LONG

    more_runs = (budget - total_seconds(early + replaced)) // (load_seconds + jobs.RUN_OVERHEAD_SECONDS)
    if more_runs > 0:
        early += jobs.cluster_runs(seed, FIRST_RUNS, more_runs, load_seconds) + jobs.regression_schedules(seed)
    if options.seeds:
        late += jobs.seed_range(*options.seeds, options.parts)
    if options.mutants:
        late += jobs.mutants(seed, options.mutants, options.parts)
    return early + late + jobs.TESTS


def selected_jobs(options: Options, seed: int) -> list[Job]:
    """Returns the jobs that match --only, or all jobs if it was not given."""
    candidates = all_jobs(options, seed)
    if not options.only:
        return candidates
    names = "".join(f"{job.name}\n" for job in candidates)
    command = ["bash", "-c", PRINT_MATCHING_NAMES, "bash", *options.only]
    matching = set(split_lines(subprocess.run(command, input=names, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout))
    return [job for job in candidates if job.name in matching]
