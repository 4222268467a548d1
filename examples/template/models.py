"""The functions of each model, as docs/reference/client-protocol.md defines them. Your system needs only one of these.

Each takes the state of a key, which is None at first, and a request's `f` and `value`. It returns the new state and the result.
"""

from collections.abc import Callable
from typing import Any

Outcome = tuple[Any, Any]


class Refused(Exception):
    """The request had no effect. The argument is an error that Assay checks like a read."""


def register(state: Any, f: str, value: Any) -> Outcome:
    if f in ("write", "put"):
        return value, None
    if f == "delete":
        return None, None
    if f == "cas":
        expected, new = value
        if state != expected:
            raise Refused("mismatch")
        return new, None
    if f == "exists":
        return state, state is not None
    return state, state  # read, get, head and list


def versioned(state: Any, f: str, value: Any) -> Outcome:
    version = state[0] if state else 0
    if f == "get":
        return state, state
    if f == "cas":
        expected, value = value
        if version != expected:
            raise Refused("mismatch")
    return [version + 1, value], None


def counter(state: Any, f: str, value: Any) -> Outcome:
    return ((state or 0) + value, None) if f == "add" else (state, state)


def collection(state: Any, f: str, value: Any) -> Outcome:
    items = state or []
    if f in ("add", "enqueue", "push"):
        return [*items, value], None
    if f == "contains":
        return state, value in items
    if f == "read":
        return state, items
    if not items:
        raise Refused("empty")
    return (items[1:], items[0]) if f == "dequeue" else (items[:-1], items[-1])


def log(state: Any, f: str, value: Any) -> Outcome:
    """A write returns its offset. A poll gets an offset, and returns some of the entries from there on, without omissions."""
    first, entries = state or (0, [])  # The offsets before the first were trimmed.
    if f in ("append", "put", "delete"):  # A change stream has the entry None for a delete.
        return [first, [*entries, value]], first + len(entries)
    if f == "trim":
        return [max(first, value), entries[max(value - first, 0):]], None
    if value < first:
        return state, {"trimmed": first}
    return state, list(enumerate(entries[value - first:][:50], value))


def lock(state: Any, f: str, owner: Any) -> Outcome:
    """A lock has no lease here, so one whose client has exited stays held. The model also allows releasing it."""
    if f == "acquire" and state is None:
        return owner, None
    if f == "release" and state == owner:
        return None, None
    raise Refused("held")


def transaction_step(state: Any, f: str, value: Any) -> Outcome:
    if f == "r":
        return state, state
    return [*(state or []), value] if f == "append" else value, value


MODELS: dict[str, Callable[[Any, str, Any], Outcome]] = {
    **dict.fromkeys(["register", "cas-register", "key-value", "s3"], register),
    **dict.fromkeys(["set", "queue", "unordered-queue", "at-least-once-queue", "stack"], collection),
    **dict.fromkeys(["list-append", "rw-register"], transaction_step),
    **dict.fromkeys(["log", "at-least-once-log", "change-stream"], log),
    "versioned-key-value": versioned,
    "counter": counter,
    "lock": lock,
}
