"""Pins every command, flag and named value by exit codes alone.

Recording reads help texts to find candidates. A check replays what was recorded and reads no text.
"""

import re
import shlex

from .. import needs
from ..session import Failure, Session, commands

PROGRAMS = ("assay", "assay-master", "assay-worker", "assay-verify")
NEEDS_MASTER = re.compile(r"assay-master|assay-worker|assay (sim|compare|bugs|fs|admin|bench master|bench scale)\b")
# These commands pass their flags to assay-master and do not parse them. The group `master` runs them with every flag.
FORWARDING = ("assay admin restore", "assay admin journal recover")
UNKNOWN = "--no-such-flag"
SHORT = {"--help": "-h", "--long": "-l", "--output": "-o", "--parents": "-p", "--quiet": "-q", "--recursive": "-r"}
# The first accepted sample stands for the type of a flag: text, duration, size or number.
SAMPLES = ("text", "2s", "64M", "4K", "1", "3", "100", "1000", "0.01")
USAGE = 64

# A store below /dev/null cannot be created, so a command that accepts its arguments fails before it starts anything.
RUN = "--store /dev/null/store --vagrant-directory /dev/null/vagrant"
SHARED = "--journal shared"
SIM = "--seed 1 --until 1"
MASTER = "--id 1 --cluster-id 1 --data /dev/null/data --member 1=127.0.0.1:1:2"
SHARED_MASTER = f"{MASTER} {SHARED} --journal-store /dev/null/journal --zookeeper 127.0.0.1:1"
# Each entry is a command and its arguments. `{}` stands for one named value, and `{,}` for a list of them.
VALUE_PROBES = [
    ("assay run", f"{RUN} --nemesis {{,}}"),
    ("assay run", f"{RUN} --workload {{}}"),
    ("assay run", f"{RUN} --reads {{}}"),
    ("assay run", f"{RUN} --provider {{}}"),
    ("assay run", f"{RUN} --nodes 1 --ssh /bin/false --host n1=127.0.0.1 --provider {{}}"),
    ("assay run", f"{RUN} --link {{}}"),
    ("assay run", f"{RUN} --availability {{}}"),
    ("assay run", f"{RUN} --crashes {{}}"),
    ("assay run", f"{RUN} --journal {{}}"),
    ("assay run", f"{RUN} {SHARED} --fence {{}}"),
    ("assay run", f"{RUN} {SHARED} --session-policy {{}}"),
    ("assay run", f"{RUN} --system {{}}"),
    ("assay run", f"{RUN} --consistency {{}}"),
    ("assay run", f"{RUN} --leave-out {{}}"),
    ("assay check", "absent --time-unit {}"),
    ("assay cluster up", "--store /dev/null/store --faults {,}"),
    ("assay sim", f"{SIM} --faults {{,}}"),
    ("assay sim", f"{SIM} {SHARED} --faults {{,}}"),
    ("assay sim", f"{SIM} --workload {{}}"),
    ("assay sim", f"{SIM} --reads {{}}"),
    ("assay sim", f"{SIM} --journal {{}}"),
    ("assay sim", f"{SIM} {SHARED} --fence {{}}"),
    ("assay sim", f"{SIM} {SHARED} --session-policy {{}}"),
    ("assay compare", "--no-processes --seeds 1..1 --store /dev/null/store --designs {}"),
    ("assay check", "empty.jsonl --model {}"),
    ("assay check", "absent --format {}"),
    ("assay check", "absent --engine {}"),
    ("assay check", "absent --keys {}"),
    ("assay check", "absent --consistency {}"),
    ("assay check", "absent --member name={}"),
    ("assay check", "absent --returns put={}"),
    ("assay export", "absent --format {}"),
    ("assay export", "absent --from {}"),
    ("assay-verify", "empty.jsonl empty.proof --model {}"),
    ("assay-verify", "absent absent --format {}"),
    ("assay-verify", "absent absent --consistency {}"),
    ("assay system new", "new-{} --model {}"),
    ("assay system client", "{}"),
    ("assay prune", "--store absent --dry-run --verdict {,}"),
    ("assay fs stat", "/ --store absent --reads {}"),
    ("assay admin log-level", "--store absent {}"),
    ("assay bench checker", "--history /dev/null/history --case {}:2x100"),
    ("assay bench checker", "--history /dev/null/history --case hot:2x100:{}"),
    ("assay bench master", "--directory /dev/null/data --case {}:1x1"),
    ("assay bench master", "--directory /dev/null/data --peers {}"),
    ("assay bench scale", "--store absent {}"),
    ("assay-master", f"{SHARED_MASTER} --fence {{}}"),
    ("assay-master", f"{SHARED_MASTER} --session-policy {{}}"),
]


def list_commands(session: Session) -> str:
    """Returns the contents of flags.txt for a new release, taken from its help texts."""
    def visit(command: str) -> str:
        text = session.must(command, "--help").text
        flags = sorted(set(re.findall(r"^  (--[a-z0-9-]+)", text, re.MULTILINE)))
        listed = "".join(re.findall(r"^commands.*:\n((?: .*\n)+)", text, re.MULTILINE))
        below = re.findall(r"^  ([a-z-]+) ", listed, re.MULTILINE)
        return " ".join([command, *flags]) + "\n" + "".join(visit(f"{command} {name}") for name in below)

    return "".join(visit(program) for program in PROGRAMS)


def _recorded(session: Session, scenario: str, verb: str) -> list[str]:
    return sorted(fact.removeprefix(f"{verb} ") for fact in session.recorded.get(scenario, ()) if fact.startswith(f"{verb} "))


def _left_out(session: Session, scenario: str, needs_master: object) -> bool:
    if needs_master and needs.master(session.programs):
        session.skipped.add(scenario)
        return True
    return False


def _pin_flags(session: Session, scenario: str, command: str, flags: list[str]) -> None:
    def accepts(words: list[str]) -> bool:
        # The second --help ends the command even if a flag consumes the first as its value.
        return session.call(command, shlex.join([*words, "--help", "--help"])).code == 0

    if session.recording:
        options, switches = [], []
        for flag in flags:
            sample = next((f"{flag}={sample}" for sample in SAMPLES if accepts([f"{flag}={sample}"])), None)
            if sample:
                options.append(sample)
            elif accepts([flag]):
                switches.append(flag)
            else:
                raise Failure(f"`{command}` accepts no sample for {flag}: add one to SAMPLES")
            if flag in SHORT and accepts([SHORT[flag], *(["text"] if sample else [])]):
                options.append(f"{SHORT[flag]} text" if sample else SHORT[flag])
    else:
        options, switches = _recorded(session, scenario, "accepts"), _recorded(session, scenario, "switch")
    if not accepts(" ".join(options + switches).split()):
        options = [option for option in options if accepts(option.split())]
        switches = [switch for switch in switches if accepts([switch])]
    # A switch takes no value, so the unknown flag after it must be refused.
    session.note(scenario, *(f"accepts {option}" for option in options),
                 *(f"switch {switch}" for switch in switches if not accepts([switch, UNKNOWN])))


def flags(session: Session) -> None:
    for command, known in commands().items():
        scenario = f"{command}: flags"
        if _left_out(session, scenario, NEEDS_MASTER.match(command)):
            continue
        session.note(scenario, *(f"{flag} exits 0" for flag in ("--help", "-h") if session.call(command, flag).code == 0))
        # This control shows that the probe can fail: a command that ignores unknown flags would accept any probe.
        if session.call(command, f"{UNKNOWN} --help").code == USAGE:
            session.note(scenario, "refuses unknown flags")
            _pin_flags(session, scenario, command, [] if command in FORWARDING else sorted(set(known) - {"--help"}))


def _candidates(session: Session, command: str, arguments: str, refusal: str) -> list[str]:
    flag = arguments.split()[-2] if len(arguments.split()) > 1 else ""
    text = session.call(command, "--help").text
    if not flag.startswith("--"):
        text = text.partition("\nflags:")[0]
    elif (command, flag) != ("assay bench checker", "--case"):
        text = "".join(re.findall(rf"^  {flag} .*(?:\n    .*)*", text, re.MULTILINE))
    if flag in ("--nemesis", "--faults"):
        text += " ".join(re.findall(r"^ *(\S+)", session.call("assay nemesis list").text, re.MULTILINE))
    if flag == "--consistency":  # The help lists the prefixes and the isolation levels separately.
        text += "".join(f" strong-{word} strong-session-{word}" for word in re.findall(r"[a-z-]+", text))
    if flag == "--system":
        text += session.call("assay system list").text
    return sorted(set(re.findall(r"\b[a-z][a-z0-9_-]*", f"{text} {refusal}")))


def _pin_values(session: Session, scenario: str, command: str, arguments: str) -> None:
    def probe(value: str) -> tuple[int, str]:
        result = session.call(command, re.sub(r"\{,?\}", value, arguments), HOST="127.0.0.1", PORT="1")
        return result.code, result.text

    def accepted(values: list[str]) -> list[str]:
        if len(values) < 2 or ("{,}" in arguments and not session.recording):
            if not values or probe(",".join(values))[0] in {0, 1, 2, 3} - {refused}:
                return values
        half = len(values) // 2
        return accepted(values[:half]) + accepted(values[half:]) if half else []

    # A value counts as accepted only if its exit code differs from that of this control.
    refused, refusal = probe("no-such-value")
    values = _candidates(session, command, arguments, refusal) if session.recording else _recorded(session, scenario, "accepts")
    session.note(scenario, *(f"accepts {value}" for value in accepted(values)), output=refusal)


def values(session: Session) -> None:
    session.write("empty.jsonl", '{"history":1}\n')
    session.write("empty.proof", "")
    for command, arguments in VALUE_PROBES:
        scenario = f"{command}: values of {arguments}"
        uses_master = NEEDS_MASTER.match(command) or command in ("assay run", "assay cluster up")
        if not _left_out(session, scenario, uses_master):
            _pin_values(session, scenario, command, arguments)
