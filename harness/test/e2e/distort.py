"""Wraps the template's client for log_test.sh. BUG selects what happens to the responses."""

import os
import random
import time

BUG, IS_SECOND = os.environ.get("BUG"), os.environ["NAME"] == "n2"
first_seen = {}


def is_old(key, offset):
    return time.monotonic() - first_seen.setdefault((key, offset), time.monotonic()) > 0.7


def distort_poll(key, entries):
    if BUG == "tail" or (BUG == "stuck" and IS_SECOND):
        return [entry for entry in entries if entry[0] < 3]
    if BUG == "lag" and IS_SECOND:
        ages = [is_old(key, offset) for offset, _ in entries] + [False]
        return entries[:ages.index(False)]
    return entries


def perform(original, server, operation):
    function = operation["f"]
    if function == "txn" and len(operation["value"]) > 1:
        return {"type": "unsupported"}
    if function == "poll" and "FLAKY" in os.environ and not IS_SECOND and random.random() < 0.3:
        return {"type": "fail", "error": "flaky"}
    if function == "poll" and BUG == "repeat":
        operation["value"] = max(0, operation["value"] - 1)
    answer = original(server, operation)
    if answer["type"] != "ok":
        return answer
    if function == "poll":
        answer["value"] = distort_poll(operation["key"], answer["value"])
    elif function == "append" and BUG == "no-offset":
        answer["value"] = None
    elif function == "txn" and BUG == "cold" and answer["value"][0][0] == "r" and answer["value"][0][1].endswith("-999-0-1"):
        answer["value"][0][2] = None
    return answer
