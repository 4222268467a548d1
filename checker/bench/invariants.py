"""Compares the times to decide and to read a million operations: invariants.py PATH-OF-ASSAY

Prints the median ratio of five checks for each workload. Exits with 1 if deciding is not faster in one of them.
"""

import json
import random
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from itertools import islice
from typing import IO

OPERATIONS, PROCESSES = 1_000_000, 10
Operations = Iterator[tuple[str, dict[str, object], object]]  # the function, members of the invocation, and the result


def sets(per_key: int, per_read: int) -> Operations:
    """Reads lag by one element. Each key ends with a complete read."""
    draw = random.Random(1)
    for key in range(OPERATIONS // per_key):
        elements: list[int] = []
        for step in range(1, per_key):
            if step % per_read == 0:
                yield "read", {"key": key}, elements[:-1] if draw.random() < 0.5 else list(elements)
            else:
                elements.append(key * per_key + step)
                yield "add", {"key": key, "value": elements[-1]}, elements[-1]
        yield "read", {"key": key, "final": True}, elements


def counter() -> Operations:
    draw, total = random.Random(1), 0
    for step in range(OPERATIONS):
        if step >= OPERATIONS - PROCESSES or draw.random() < 0.5:
            yield "read", {}, total
        else:
            amount = draw.randint(-5, 5)
            total += amount
            yield "add", {"value": amount}, amount


def bank() -> Operations:
    draw, balances = random.Random(1), dict.fromkeys(range(8), 100)
    for _ in range(OPERATIONS // 2):
        source, target = draw.sample(range(8), 2)
        amount = min(balances[source], draw.randint(1, 5))
        balances[source] -= amount
        balances[target] += amount
        transfer = {"from": source, "to": target, "amount": amount}
        yield "transfer", {"value": transfer}, transfer
        yield "read", {}, dict(balances)


def logs(keys: int) -> Operations:
    """Each process follows every log, so an entry is polled about ten times."""
    draw = random.Random(1)
    entries: list[list[list[int]]] = [[] for _ in range(keys)]
    offsets: dict[tuple[int, int], int] = {}
    for step in range(OPERATIONS):
        key = step * keys // OPERATIONS
        log, start = entries[key], offsets.get((step % PROCESSES, key), 0)
        if draw.random() < 0.5:
            log.append([len(log), step])
            yield "append", {"key": key, "value": step}, len(log) - 1
        else:
            offsets[step % PROCESSES, key] = len(log)
            yield "poll", {"key": key, "value": start}, log[start:]


def write(operations: Operations, file: IO[str]) -> None:
    """Writes rounds of concurrent operations as compact JSON lines, the format that is read fastest."""
    index = 0
    while batch := list(islice(operations, PROCESSES)):
        for kind in ("invoke", "ok"):
            for process, (function, members, result) in enumerate(batch):
                line = {"index": index, "time": 1000 * index, "process": process, "type": kind, "f": function, **members}
                file.write(json.dumps(line | {"value": result} if kind == "ok" else line, separators=(",", ":")) + "\n")
                index += 1
    file.flush()


def measure(assay: str, name: str, level: str, operations: Operations) -> float:
    with tempfile.NamedTemporaryFile("w") as file:
        write(operations, file)
        command = [assay, "check", "--json", "--consistency", level, file.name]
        results = [json.loads(subprocess.check_output(command)) for _ in range(5)]
    ratio: float = statistics.median(result["seconds"] / result["parse_seconds"] for result in results)
    print(f"{name:36} {level:9} {ratio:.2f}  (read in {results[0]['parse_seconds']:.2f} s)", flush=True)
    return ratio


def main(assay: str) -> int:
    ratios = [
        measure(assay, "one set, 10 reads", "eventual", sets(OPERATIONS, OPERATIONS // 10)),
        measure(assay, "one set, 100 reads", "eventual", sets(OPERATIONS, OPERATIONS // 100)),
        measure(assay, "10 000 sets, every second a read", "eventual", sets(100, 2)),
        measure(assay, "counter", "eventual", counter()),
        measure(assay, "counter", "bounds", counter()),
        measure(assay, "bank", "balances", bank()),
        measure(assay, "one log", "log", logs(1)),
        measure(assay, "1 000 logs", "log", logs(1000)),
    ]
    return int(max(ratios) >= 1)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
