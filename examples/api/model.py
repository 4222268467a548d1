"""The model of one folder: says whether one call is possible in one state.

The state is a list of notes. After a call of unknown outcome, the id or the version that the server chose is None
until a read shows it.
"""

import json
import sys
from typing import Any

Note = dict[str, Any]


class Rejected(Exception):
    """Has the class of the violation, and the reason."""


def reveal(note: Note, shown: Note) -> None:
    if note["text"] != shown["text"] or note["version"] not in (None, shown["version"]):
        raise Rejected("wrong read", f"the note has the text {note['text']} and the version {note['version']}")
    note["version"] = shown["version"]


def reveal_all(notes: list[Note], listed: dict[str, Note]) -> None:
    if len(listed) != len(notes):
        raise Rejected("wrong read", f"the folder has {len(notes)} notes, not {len(listed)}")
    ids = {shown["text"]: note_id for note_id, shown in listed.items()}  # No text is written twice.
    for note in notes:
        note["id"] = note["id"] or ids.get(note["text"])
        if note["id"] not in listed:
            raise Rejected("wrong read", f"the note with the text {note['text']} is missing")
        reveal(note, listed[note["id"]])


def error_of(f: str, value: dict[str, Any], note: Note | None) -> str | None:
    if f in ("create", "list"):
        return None
    if note is None:
        return "not-found"
    # A client can know only a version that a response has shown, and then the model knows it too.
    return "conflict" if f == "update" and note["version"] != value["version"] else None


def step(notes: list[Note], call: dict[str, Any]) -> None:
    f, value = call["f"], call["value"] or {}
    note = next((note for note in notes if note["id"] and note["id"] == value.get("id")), None)
    error = error_of(f, value, note)
    if error and error != call.get("error"):
        raise Rejected(f"missed {error}", f"the call must fail with {error}")
    if not error and call["type"] == "fail":
        raise Rejected("wrong refusal", "the call must succeed")
    if error:
        return
    is_known = call["type"] == "ok"  # A call of unknown outcome has no result.
    result = call["result"] if is_known else {"id": None, "version": None}
    if f == "create":
        notes.append({"id": result["id"], "version": result["version"], "text": value["text"]})
    elif note and f == "update":
        note.update(version=result["version"], text=value["text"])
    elif note and f == "delete":
        notes.remove(note)
    elif note and is_known:
        reveal(note, result)
    elif is_known:
        reveal_all(notes, result)
    notes.sort(key=lambda note: str(note["text"]))  # Equal states must have equal texts.


print(json.dumps({"initial": [], "reveals": ["get", "list"], "errors": ["not-found", "conflict"]}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    try:
        step(request["state"], request)
        answer = {"ok": True, "state": request["state"]}
    except Rejected as rejected:
        answer = {"ok": False, "class": rejected.args[0], "why": rejected.args[1]}
    print(json.dumps(answer), flush=True)
