#!/usr/bin/python3
"""Runs `assay client` against a store in this process and checks its final read."""
import collections
import contextlib
import json
import os
import pathlib
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest
from typing import Any, Callable, Iterator, Optional

Json = dict[str, Any]
# Takes the node and the operation. Returns the answer, or None for the store's own.
Override = Callable[[str, Json], Optional[Json]]

NODES = ["n1", "n2", "n3"]
WRITES = {"write", "put", "add", "enqueue", "push"}
CLIENT = """exec 3<>"/dev/tcp/$HOST/$PORT"
while read -r line; do echo "$NAME $line" >&3 && read -r answer <&3 && echo "$answer" || exit; done
"""


class Store(socketserver.ThreadingTCPServer):
    """A linearizable store for all models. Each key holds a list."""
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, override: Override) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.override = override
        self.changed = threading.Condition()
        self.data: dict[str, list[int]] = collections.defaultdict(list)
        self.log: list[tuple[str, Json, Json]] = []

    def apply(self, op: Json) -> Json:
        values, function = self.data[op["key"]], op["f"]
        if function in WRITES:
            values.append(op["value"])
            return {"type": "ok"}
        if function == "dequeue":
            return {"type": "ok", "value": values.pop(0)} if values else {"type": "fail", "error": "empty"}
        if function == "pop":
            return {"type": "ok", "value": values.pop() if values else None}
        # The tests check only the requests, so the values of other responses do not matter.
        return {"type": "ok"}


class Connection(socketserver.StreamRequestHandler):
    server: Store

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            for line in self.rfile:
                node, text = line.decode().split(" ", 1)
                op = json.loads(text)
                answer = self.server.override(node, op)
                with self.server.changed:
                    answer = answer or self.server.apply(op)
                    self.server.log.append((node, op, answer))
                    self.server.changed.notify_all()
                self.wfile.write(json.dumps(answer).encode() + b"\n")


class Run:
    def __init__(self, store: Store, process: "subprocess.Popen[str]") -> None:
        self.store, self.process = store, process
        self.load_size = 0

    def await_cold_write(self) -> None:
        with self.store.changed:
            assert self.store.changed.wait_for(lambda: any("-999-" in key for key in self.store.data), 120), "no cold data"

    def request_read(self) -> None:
        with self.store.changed:
            assert self.store.changed.wait_for(lambda: len(self.store.log) >= 150, 120), "the load does not run"
            self.load_size = len(self.store.log)
            print("read", file=self.process.stdin, flush=True)

    def read(self) -> Json:
        self.request_read()
        assert self.process.stdout
        event: Json
        for event in map(json.loads, self.process.stdout):
            if event["event"] == "final-read":
                return event
        raise AssertionError("the client process ended without a final read")

    def written(self) -> list[Json]:
        return [op for _, op, answer in self.store.log if op["f"] in WRITES and answer["type"] == "ok"]

    def final(self, node: str) -> list[tuple[Json, Json]]:
        return [(op, answer) for at, op, answer in self.store.log[self.load_size:] if at == node]


@contextlib.contextmanager
def running(model: str, override: Override = lambda *_: None, clients: int = 1,
            timeout: str = "120s") -> Iterator[Run]:
    with tempfile.TemporaryDirectory() as directory, Store(override) as store:
        threading.Thread(target=store.serve_forever, args=(0.01,), daemon=True).start()
        pathlib.Path(directory, "client.sh").write_text(CLIENT)
        pathlib.Path(directory, "system").write_text(f"start true\nclient bash client.sh\nmodel {model}\n")
        command = [os.environ["ASSAY_BIN"] + "/assay", "client", f"--system={directory}", f"--clients={clients}",
                   f"--history={directory}/history.jsonl", "--operations-per-set=20", "--rate=2000",
                   f"--request-timeout={timeout}"] + [f"--address=127.0.0.1:{store.server_address[1]}"] * len(NODES)
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield Run(store, process)
                process.communicate(timeout=120)
                assert process.returncode == 0, f"exit code {process.returncode}"
            finally:
                process.kill()
                store.shutdown()


def lacking(function: str) -> Override:
    return lambda _, op: {"type": "unsupported"} if op["f"] == function else None


class FinalRead(unittest.TestCase):
    def test_one_client_reads_every_key_at_every_node(self) -> None:
        for model, missing, function in [("register", "", "read"), ("cas-register", "", "read"), ("set", "", "read"),
                                         ("key-value", "", "get"), ("key-value", "get", "exists")]:
            with self.subTest(model=model, function=function), running(model, lacking(missing)) as run:
                self.assertEqual(run.read()["unread"], 0)
                keys = {op["key"] for op in run.written()}
                self.assertGreater(len(keys), 8)
                for node in NODES:
                    self.assertLessEqual(keys, {op["key"] for op, _ in run.final(node) if op["f"] == function})

    def test_a_set_without_read_is_asked_for_every_element(self) -> None:
        with running("set", lacking("read"), clients=4) as run:
            self.assertEqual(run.read()["items"], len(run.written()))
            for node in NODES:
                self.assertLessEqual({(op["key"], op["value"]) for op in run.written()},
                                     {(op["key"], op["value"]) for op, _ in run.final(node) if op["f"] == "contains"})

    def test_queues_and_stacks_are_drained_at_every_node(self) -> None:
        for model in ["queue", "unordered-queue", "at-least-once-queue", "stack"]:
            with self.subTest(model=model), running(model, clients=2) as run:
                self.assertEqual(run.read()["unread"], 0)
                self.assertFalse(any(run.store.data.values()))
                for node in NODES:
                    empty = {op["key"] for op, answer in run.final(node) if answer.get("value") is None}
                    self.assertLessEqual({op["key"] for op in run.written()}, empty)

    def test_locks_need_no_read(self) -> None:
        with running("lock") as run:
            self.assertEqual(run.read(), {"event": "final-read", "items": 0, "unread": 0})

    def test_followers_may_refuse_and_get_no_dequeue_that_could_hide_a_loss(self) -> None:
        refusals = {"n2": {"type": "fail", "error": "not the leader"}, "n3": {"type": "info", "error": "READONLY"}}
        with running("queue", lambda node, _: refusals.get(node)) as run:
            event = run.read()
            self.assertEqual(event["unread"], 0)
            self.assertFalse(any(run.store.data.values()))
            self.assertLess(len(run.final("n2")), event["items"] / 2)
            self.assertFalse({op["key"] for op, _ in run.final("n3")} & {op["key"] for op in run.written()})

    def test_an_unknown_outcome_is_retried(self) -> None:
        seen = set()

        def fail_once(node: str, op: Json) -> Optional[Json]:
            if node == "n1" or (node, op["key"]) in seen:
                return None
            seen.add((node, op["key"]))
            return {"type": "info"} if op["key"].endswith("-1") else None

        with running("register", fail_once) as run:
            event = run.read()
            self.assertEqual(event["unread"], 0)
            self.assertEqual(sum(answer["type"] == "ok" for _, answer in run.final("n2")), event["items"])

    def test_a_key_that_one_node_cannot_read_is_unread(self) -> None:
        def broken(node: str, op: Json) -> Optional[Json]:
            return {"type": "info", "error": "EIO"} if node == "n2" and op["key"].endswith("-0-0-2") else None

        with running("register", broken, timeout="1s") as run:
            event = run.read()
            self.assertGreater(event["unread"], 0)
            self.assertTrue(any(op["key"].endswith("-0-0-2") for op, _ in run.final("n2")))
            # On an overloaded machine a client can also time out, and then that is the last error.
            self.assertRegex(event["node"] + " " + event["error"], "^n2 read .*-0-0-2.*: EIO$|timeout$|no-client$")

    def test_a_new_leader_may_take_over_the_final_read(self) -> None:
        leader = "n1"

        def only_leader(node: str, op: Json) -> Optional[Json]:
            nonlocal leader
            if op["f"] == "read" and "-999-" in op["key"]:
                leader = "n2"
            return None if node == leader else {"type": "fail", "error": "not the leader"}

        with running("register", only_leader, clients=3) as run:
            run.await_cold_write()
            self.assertEqual(run.read()["unread"], 0)
            self.assertEqual(leader, "n2")

    def test_shards_may_back_off_before_they_refuse(self) -> None:
        delayed = set()

        def only_owner(node: str, op: Json) -> Optional[Json]:
            if node == NODES[int(op["key"][-1]) % len(NODES)]:
                return None
            if op["f"] == "read" and op["key"].endswith("-999-0-0"):
                delayed.add(node)
                time.sleep(0.45)
            return {"type": "fail", "error": "another shard"}

        with running("register", only_owner, clients=3, timeout="4s") as run:
            run.await_cold_write()
            self.assertEqual(run.read()["unread"], 0)
            self.assertTrue(delayed)

    def test_a_leader_that_calls_old_keys_unsupported_is_blamed(self) -> None:
        def broken(node: str, op: Json) -> Optional[Json]:
            if node != "n1":
                return {"type": "fail", "error": "not the leader"}
            return {"type": "unsupported"} if op["f"] == "read" and op["key"].endswith("-999-0-0") else None

        with running("register", broken, timeout="1s") as run:
            run.await_cold_write()
            event = run.read()
            self.assertEqual((event["unread"], event["node"]), (1, "n1"))

    def test_a_queue_that_never_becomes_empty_is_unread(self) -> None:
        def endless(_: str, op: Json) -> Optional[Json]:
            return {"type": "ok", "value": 1} if op["f"] == "dequeue" and op["key"].endswith("-0-0-2") else None

        with running("queue", endless) as run:
            event = run.read()
            self.assertEqual(event["unread"], 1)
            self.assertIn("more data than was ever written", event["error"])

    def test_the_end_of_the_input_stops_the_final_read(self) -> None:
        asked = threading.Event()

        def refuse_slowly(node: str, _: Json) -> Optional[Json]:
            if node == "n2":  # only the final read has a client there
                asked.set()
                time.sleep(0.01)
            return {"type": "fail"}

        # Without the stop, the read would retry for five timeouts, which is longer than running() waits.
        with running("register", refuse_slowly) as run:
            run.request_read()
            self.assertTrue(asked.wait(120))

    def test_two_runs_with_one_seed_share_no_key(self) -> None:
        keys = []
        for _ in range(2):
            with running("register") as run:
                run.read()
                keys.append(set(run.store.data))
        self.assertFalse(keys[0] & keys[1])
        self.assertRegex(min(keys[0]), r"^k\d+-0-0-0$")


if __name__ == "__main__":
    unittest.main()
