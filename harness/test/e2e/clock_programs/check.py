"""check.py RUN NODE...: checks the logs of the probes against the schedule of clock_programs_test.sh."""

import sys
import time
from collections import namedtuple
from pathlib import Path

Wait = namedtuple("Wait", "true_began true_ended began ended wall")
WALL_AHEAD = time.time() - time.clock_gettime(time.CLOCK_MONOTONIC_RAW)


def problems(waits):
    offsets = [w.wall - w.true_ended - WALL_AHEAD for w in waits]
    rates = [(w.ended - w.began) / (w.true_ended - w.true_began) for w in waits]
    for name, offset in ("jump forward", 7200), ("jump back", -3600), ("strobe up", 10), ("strobe down", -10):
        if not any(abs(seen - offset) < 1 for seen in offsets):
            yield f"saw no {name}"
    for rate in 4, 0.25:
        if not any(abs(seen / rate - 1) < 0.05 for seen in rates):
            yield f"saw no rate of {rate}"
    if any(w.ended - w.began < 0.0999 for w in waits):
        yield "ended a wait early"
    if not any(w.true_ended - w.true_began < 0.09 for w in waits):
        yield "ended no wait sooner on the fast clock"
    if not any(w.true_ended - before.true_ended > 0.7 and abs(offset + 3600) < 1
               for before, w, offset in zip(waits, waits[1:], offsets[1:])):
        yield "was not paused during the jump back"


found = []
for node in sys.argv[2:]:
    lines = [line.split() for line in (Path(sys.argv[1]) / "nodes" / node / "log").read_text().splitlines()]
    for way in "sleep", "deadline":
        waits = [Wait(*map(float, words[1:])) for words in lines if words[:1] == [way]]
        found += [f"{node}, {way}: {problem}" for problem in problems(waits)]
sys.exit("\n".join(found) or None)
