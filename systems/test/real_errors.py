"""Provokes the real errors of a shipped system, and compares what its client reported with what the system stored.

    real_errors.py SYSTEM ERRORS     ERRORS is the number of errors that each client collects during each fault

Every write has its own key. After each fault, a write that was reported as ok must be there, and one that was reported as
fail must not. The client must answer every operation, and must not exit.
"""

import collections
import itertools
import json
import os
import re
import select
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

ASSAY = str(Path(os.environ["ASSAY_BIN"]).resolve() / "assay")
WAIT_SECONDS = 240
SYSTEM, ERRORS_PER_NODE = sys.argv[1], int(sys.argv[2])
WRITES_PER_NODE = 100


class Fault(NamedTuple):
    name: str
    targets: str
    numbers: tuple[str, ...] = ()


NODES_DOWN = Fault("kill-majority", "n2,n3")
ISOLATED = Fault("partition-one", "n1")
DISK_FULL = Fault("disk-full-one", "n1", ("for_all=1",))
WRITE_ERRORS = Fault("disk-error-write", "n1", ("chance=1",))
RESTART = Fault("kill-one", "n1")
# The clusters to test, by their number of nodes. Disk faults hit a single node, where no replica can hide a refused write.
PLAN = {3: [ISOLATED, NODES_DOWN], 1: [DISK_FULL, WRITE_ERRORS]}
if SYSTEM == "redis":  # A failover loses acknowledged writes by design.
    PLAN[3].remove(ISOLATED)
if SYSTEM == "ratis":  # A single node does not serve again after failed writes.
    PLAN[1].remove(WRITE_ERRORS)
if SYSTEM in ("patroni", "rabbitmq"):  # A single node does not serve again after a full disk, so its data cannot be audited.
    del PLAN[1]


class Client:
    """A process of the system's client, in the cluster's network."""

    def __init__(self, folder: Path, cluster: dict[str, Any], node: dict[str, str]) -> None:
        command = setting(folder, "client").replace("builtin", '"$ASSAY" system client')
        host, port = node["address"].split(":")
        nodes = " ".join(each["address"] for each in cluster["nodes"])
        variables = {"ASSAY": ASSAY, "NAME": node["node"], "HOST": host, "PORT": port, "NODES": nodes, "TIMEOUT": "2"}
        enter = ["nsenter", "--target", str(cluster["sandbox"]), "--net"]
        if os.readlink(f"/proc/{cluster['sandbox']}/ns/user") != os.readlink("/proc/self/ns/user"):
            enter += ["--user", "--preserve-credentials"]
        self.name = node["node"]
        self.process = subprocess.Popen([*enter, "sh", "-c", f"exec {command}"], cwd=folder, env=os.environ | variables,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def call(self, **operation: Any) -> Any:
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(json.dumps(operation).encode() + b"\n")
        assert select.select([self.process.stdout], [], [], WAIT_SECONDS)[0], f"the client of {self.name} hangs"
        line = self.process.stdout.readline()
        assert line, f"the client of {self.name} has exited"
        outcome = json.loads(line)
        assert outcome["type"] == "ok" or outcome.get("error"), f"{operation} -> {outcome} has no error text"
        return outcome


class Audit:
    """The writes to one cluster, and their outcomes."""

    def __init__(self, clients: list[Client], is_queue: bool) -> None:
        self.clients, self.is_queue = clients, is_queue
        self.values = itertools.count(1)
        self.outcomes: dict[int, Any] = {}

    def write(self, client: Client) -> Any:
        value = next(self.values)
        operation = {"f": "enqueue", "key": "queue"} if self.is_queue else {"f": "write", "key": f"k{value}"}
        self.outcomes[value] = client.call(**operation, value=value)
        return self.outcomes[value]

    def provoke(self, client: Client) -> list[Any]:
        """Writes until some writes have not succeeded, and returns their outcomes."""
        outcomes = (self.write(client) for _ in range(WRITES_PER_NODE))
        return list(itertools.islice((outcome for outcome in outcomes if outcome["type"] != "ok"), ERRORS_PER_NODE))

    def until_served(self, what: str, attempt: Callable[[Client], Any]) -> Any:
        """Tries the nodes in turn until one serves the operation, and prefers that node from then on."""
        deadline = time.monotonic() + WAIT_SECONDS
        while (outcome := attempt(self.clients[0]))["type"] != "ok" and outcome["error"] != "empty":
            assert time.monotonic() < deadline, f"no {what} succeeds: {outcome}"
            self.clients = self.clients[1:] + self.clients[:1]
            time.sleep(0.05)
        return outcome

    def read(self, **operation: Any) -> Any:
        return self.until_served("read", lambda client: client.call(**operation)).get("value")

    def verify(self) -> None:
        self.until_served("write", self.write)
        if SYSTEM == "galera":  # A node whose state transfer the next fault interrupts may never rejoin.
            for node in self.clients:
                self.until_served("write at one node", lambda _: self.write(node))
        if self.is_queue:
            messages = (self.read(f="dequeue", key="queue") for _ in itertools.count())
            stored = set(itertools.takewhile(lambda value: value is not None, messages))
        else:
            stored = {self.read(f="read", key=f"k{value}") for value in self.outcomes}
        for value, outcome in self.outcomes.items():
            wrong = "fail" if value in stored else "ok"
            assert outcome["type"] != wrong, f"write {value} -> {outcome}, but stored is {value in stored}"
        self.outcomes.clear()


def setting(folder: Path, key: str) -> str:
    return str(re.findall(rf"^{key} +(.*)", (folder / "system").read_text(), re.MULTILINE)[0])


def assay(store: str, *words: str) -> Any:
    result = subprocess.run([ASSAY, *words, "--store", store, "--json"], stdout=subprocess.PIPE, check=True, text=True)
    return json.loads(result.stdout)


def inject(store: str, fault: Fault) -> None:
    assay(store, "nemesis", "start", fault.name, "--targets", fault.targets, *(f"--number={number}" for number in fault.numbers))


def test_cluster(folder: Path, store: str, nodes: int, faults: list[Fault]) -> None:
    families = ",".join(fault.name for fault in [RESTART, *faults])
    cluster = assay(store, "cluster", "up", "--system", str(folder), "--nodes", str(nodes), "--faults", families, "--fresh")
    clients = [Client(folder, cluster, node) for node in cluster["nodes"]]
    try:
        audit = Audit(clients, "queue" in setting(folder, "model"))
        audit.verify()
        for fault in faults:
            inject(store, fault)
            with ThreadPoolExecutor() as pool:
                errors = list(pool.map(audit.provoke, clients))
            for (kind, text), count in collections.Counter((each["type"], each["error"]) for each in sum(errors, [])).items():
                print(f"{fault.name}: {count} x {kind}: {text[:200]!r}", flush=True)
            assert any(errors), f"{fault.name} provoked no error"
            assert fault != NODES_DOWN or errors[-1][-1]["type"] == "fail", "a write to a dead node must fail"
            assay(store, "nemesis", "heal")
            if fault in (DISK_FULL, WRITE_ERRORS):  # A server may stay read-only, or hold a refused write in memory.
                inject(store, RESTART)
                assay(store, "nemesis", "heal")
            audit.verify()
    finally:
        for client in clients:
            client.process.kill()
            client.process.wait()
        assay(store, "cluster", "down")


def main() -> None:
    folder = Path(__file__).resolve().parent.parent / SYSTEM
    for nodes, faults in PLAN.items():
        with tempfile.TemporaryDirectory(prefix="assay real errors ") as store:
            test_cluster(folder, store, nodes, faults)


main()
