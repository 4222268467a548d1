"""Checks the outcomes that the RabbitMQ client reports, with a mock in place of the module pika."""

import io
import json
import os
import runpy
import sys
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

CLIENT = str(Path(__file__).resolve().parent.parent / "rabbitmq/client.py")
MESSAGE, NOTHING = (SimpleNamespace(delivery_tag=1), None, b"7"), (None, None, None)


class AMQPError(Exception):
    pass


class Outcomes(unittest.TestCase):
    def setUp(self):
        self.pika = mock.Mock(AMQPConnectorException=AMQPError)
        self.pika.exceptions.AMQPError = AMQPError
        self.channel = self.pika.BlockingConnection().channel()
        self.channel.basic_get.return_value = MESSAGE
        self.counts = self.channel.queue_declare().method = SimpleNamespace(message_count=0, consumer_count=0)

    def call(self, *functions):
        """Runs the client, and returns the outcome of the last function."""
        requests = [json.dumps({"f": function, "key": "k", "value": 7}) for function in functions]
        output = io.StringIO()
        with (mock.patch.dict(sys.modules, dict.fromkeys(["pika", "pika.adapters.utils.connection_workflow"], self.pika)),
              mock.patch.dict(os.environ, HOST="127.0.0.1", PORT="1", TIMEOUT="60"),
              mock.patch.multiple(sys, stdin=requests, stdout=output, argv=[CLIENT]),
              mock.patch("time.sleep"), mock.patch("time.monotonic", side_effect=range(1000))):
            runpy.run_path(CLIENT)
        return json.loads(output.getvalue().splitlines()[-1])

    def test_only_a_publish_or_an_acknowledgement_makes_the_outcome_unknown(self):
        for function, step, expected in (("enqueue", "confirm_delivery", "fail"), ("enqueue", "queue_declare", "fail"),
                                         ("enqueue", "basic_publish", "info"), ("dequeue", "queue_declare", "fail"),
                                         ("dequeue", "basic_get", "fail"), ("dequeue", "basic_ack", "info")):
            for error in (TimeoutError, AMQPError):
                with self.subTest(function=function, step=step), mock.patch.object(self.channel, step, side_effect=error):
                    self.assertEqual(self.call(function), {"type": expected, "error": repr(error())})

    def test_an_earlier_acknowledgement_does_not_count(self):
        self.channel.basic_get.side_effect = [MESSAGE, TimeoutError]
        self.assertEqual(self.call("dequeue", "dequeue")["type"], "fail")

    def test_a_queue_is_empty_only_without_ready_and_unacknowledged_messages(self):
        self.channel.basic_get.return_value = NOTHING
        for ready, held in ((0, 0), (0, 1), (1, 0)):
            self.counts.message_count, self.counts.consumer_count = ready, held
            outcome = self.call("dequeue")
            self.assertEqual((outcome["type"], outcome["error"] == "empty"), ("fail", ready + held == 0))

    def test_a_dequeue_waits_for_a_requeued_message(self):
        self.counts.consumer_count = 1
        self.channel.basic_get.side_effect = [NOTHING, NOTHING, MESSAGE]
        self.assertEqual(self.call("dequeue"), {"type": "ok", "value": 7})


unittest.main()
