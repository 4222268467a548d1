"""Client for RabbitMQ. A key is a quorum queue.

An enqueue waits for the publisher confirm. A dequeue gets a message and then acknowledges it, so a message can be
delivered more than once. The server requeues a message that is not acknowledged, so a dequeue that ends before its
acknowledgement has failed.
"""

import gc
import json
import os
import signal
import sys
import time
from typing import Any

import pika
from pika.adapters.utils.connection_workflow import AMQPConnectorException

CONFIRM = os.environ.get("CONFIRM") != "no"
PERSISTENT = pika.BasicProperties(delivery_mode=2)
TIMEOUT = 0.8 * float(os.environ.get("TIMEOUT", "5"))  # leaves time to report a time-out to Assay


class Connection:
    def __init__(self, host: str, port: str) -> None:
        self.connection = pika.BlockingConnection(pika.ConnectionParameters(host, int(port), heartbeat=0))
        self.channel = self.connection.channel()
        self.queues: set[str] = set()
        self.may_have_effect = False  # whether the current operation has begun to publish or acknowledge
        if CONFIRM:
            self.channel.confirm_delivery()

    def declare(self, queue: str) -> None:
        if queue not in self.queues:
            self.channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
            self.queues.add(queue)

    def is_drained(self, queue: str) -> bool:
        """Returns whether no message is ready or unacknowledged.

        A broken connection holds its message until the server notices. A quorum queue counts it as a consumer until then.
        """
        counts = self.channel.queue_declare(queue, passive=True).method
        return not counts.message_count and not counts.consumer_count


def perform(connection: Connection, operation: dict[str, Any]) -> dict[str, Any]:
    if operation["f"] == "enqueue":
        connection.may_have_effect = True
        connection.channel.basic_publish("", operation["key"], str(operation["value"]), PERSISTENT, mandatory=True)
        return {"type": "ok"}
    deadline = time.monotonic() + TIMEOUT / 4
    while True:
        delivery, _, body = connection.channel.basic_get(operation["key"])
        if delivery is not None:
            break
        if connection.is_drained(operation["key"]):
            return {"type": "fail", "error": "empty"}
        if time.monotonic() > deadline:
            return {"type": "fail", "error": "another connection holds an unacknowledged message"}
        time.sleep(0.01)
    connection.may_have_effect = True
    connection.channel.basic_ack(delivery.delivery_tag)
    return {"type": "ok", "value": int(body)}


def time_out(*_: object) -> None:
    raise TimeoutError("timed out")


def serve() -> None:
    """Performs the operations on standard input, and reconnects after an error."""
    signal.signal(signal.SIGALRM, time_out)  # pika's blocking calls have no time-out.
    connection: Connection | None = None
    for line in sys.stdin:
        operation = json.loads(line)
        if operation["f"] not in ("enqueue", "dequeue"):
            print(json.dumps({"type": "unsupported"}), flush=True)
            continue
        if connection:
            connection.may_have_effect = False
        try:
            signal.setitimer(signal.ITIMER_REAL, TIMEOUT)
            try:
                connection = connection or Connection(os.environ["HOST"], os.environ["PORT"])
                connection.declare(operation["key"])
                connection.connection.process_data_events()  # Detects a closed connection before anything is sent.
                outcome = perform(connection, operation)
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
        except (OSError, pika.exceptions.AMQPError, AMQPConnectorException) as error:
            # Even a negative confirm leaves the outcome unknown: the message may be in the queue's log.
            outcome = {"type": "info" if connection and connection.may_have_effect else "fail", "error": repr(error)}
            connection = None
        if not connection:
            gc.collect()  # Closes the socket, so that the server requeues its messages. close() would wait for the server.
            time.sleep(0.1)
        print(json.dumps(outcome), flush=True)


def set_up() -> None:
    """Succeeds once all nodes are in one cluster: a queue is replicated to the members at the time of its declaration."""
    for index, node in enumerate(os.environ["NODES"].split()):
        Connection(*node.split(":")).channel.exchange_declare("assay", durable=True, passive=index > 0)


if sys.argv[1:] == ["setup"]:
    set_up()
else:
    serve()
