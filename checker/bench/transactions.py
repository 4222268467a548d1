"""Compares the checks of the same 100 000 transactions on lists and on registers: transactions.py PATH-OF-ASSAY

Prints the medians of seven pairs of whole processes. Exits with 1 if registers take more than 3 times as long, or 300 MB.
Needs GNU time.
"""

import json
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

Event = dict[str, Any]


@dataclass
class Database:
    """A simulated database. Transactions have 1 to `steps` steps, and 1 % of them an unknown outcome."""

    level: str
    lag: int = 0  # A snapshot may miss this many commits.
    clients: int = 10
    keys: int = 10
    writes_per_key: int = 32
    steps: int = 4
    transactions: int = 100_000


class Simulation:
    def __init__(self, database: Database, has_registers: bool) -> None:
        self.database, self.has_registers = database, has_registers
        self.draw = random.Random(1)
        self.writes = [0] * database.keys
        self.lists: dict[int, list[tuple[int, int]]] = defaultdict(list)  # The commit and the value of each write
        self.commits = self.invoked = 0

    def draw_step(self) -> list[Any]:
        slot = self.draw.randrange(self.database.keys)
        generation, used = divmod(self.writes[slot], self.database.writes_per_key)
        key = generation * self.database.keys + slot
        if self.draw.random() < 0.5:
            return ["r", key, None]
        self.writes[slot] += 1
        return ["w" if self.has_registers else "append", key, used + 1]

    def commit(self, steps: list[list[Any]], snapshot: int) -> list[list[Any]] | None:
        """Returns the results, or None after a conflict."""
        written = [self.lists[key] for name, key, _ in steps if name != "r"]
        if written and "serializable" in self.database.level:
            snapshot = self.commits
        if any(values and values[-1][0] > snapshot for values in written):
            return None
        self.commits += 1
        results = []
        for name, key, value in steps:
            if name != "r":
                self.lists[key].append((self.commits, value))
                results.append([name, key, value])
                continue
            seen = (element for commit, element in reversed(self.lists[key]) if commit <= snapshot or commit == self.commits)
            results.append([name, key, next(seen, None) if self.has_registers else list(seen)[::-1]])
        return results

    def client(self, process: int) -> Iterator[Event]:
        """An empty event lets other clients run."""
        while self.invoked < self.database.transactions:
            self.invoked += 1
            steps = [self.draw_step() for _ in range(self.draw.randint(1, self.database.steps))]
            yield {"process": process, "type": "invoke", "f": "txn", "value": steps}
            snapshot = self.commits - self.draw.randint(0, self.database.lag)
            yield {}
            results = self.commit(steps, snapshot)
            yield {}
            if self.draw.random() < 0.01:
                yield {"process": process, "type": "info", "f": "txn", "value": steps}
                process += self.database.clients
            else:
                yield {"process": process, "type": "ok" if results else "fail", "f": "txn", "value": results or steps}

    def events(self) -> Iterator[Event]:
        clients = [self.client(process) for process in range(self.database.clients)]
        while clients:
            client = self.draw.choice(clients)
            event = next(client, None)
            if event is None:
                clients.remove(client)
            elif event:
                yield event


def check(assay: str, level: str, path: str) -> tuple[float, float]:
    """Returns the seconds and the peak megabytes. The verdict must be valid."""
    start = time.monotonic()
    done = subprocess.run(["time", "-f", "%M", assay, "check", "--consistency", level, path], check=True, capture_output=True)
    return time.monotonic() - start, int(done.stderr.split()[-1]) * 1024 / 1e6


def measure(assay: str, database: Database) -> bool:
    with tempfile.NamedTemporaryFile("w") as lists, tempfile.NamedTemporaryFile("w") as registers:
        for file in (lists, registers):
            file.writelines(json.dumps(event) + "\n" for event in Simulation(database, file is registers).events())
            file.flush()
        pairs = [(check(assay, database.level, lists.name), check(assay, database.level, registers.name)) for _ in range(7)]
    ratio = statistics.median(new[0] / old[0] for old, new in pairs)
    seconds, megabytes = (statistics.median(new[i] for _, new in pairs) for i in range(2))
    print(f"{database.level:26} {ratio:.2f} times as long as on lists: {seconds:.2f} s, {megabytes:.0f} MB", flush=True)
    return ratio <= 3 and megabytes <= 300


def main(assay: str) -> int:
    databases = [Database("strict-serializable"), Database("strong-snapshot-isolation"), Database("serializable", lag=20),
                 Database("snapshot-isolation", lag=5)]
    misses = [database for database in databases if not measure(assay, database)]
    return int(bool(misses))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
