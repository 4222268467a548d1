"""Checks that the recorded scenarios cover every command of the last release."""

from .scenarios.flags import FORWARDING
from .session import ROOT, Session, commands, last_release, pinned

# Only Assay calls this command, inside a node.
INTERNAL = ("assay system enter",)


def coverage(session: Session) -> None:
    gaps = [f"{file.parent.name} is not in releases.txt" for file in ROOT.glob("*/runs.tar.zst")
            if file.parent not in session.releases]
    gaps += [f"{folder.parent.name} is not the last release, but has an interface" for folder in ROOT.glob("*/interface")
             if folder.parent != last_release()]
    recorded = pinned()
    exits = {name.partition(":")[0].removesuffix(" --json") for name, found in recorded.items()
             if found & {"exit 0", "exit 1", "exit 2", "exit 3"}}
    with_json = {name.partition(":")[0] for name, found in recorded.items()
                 if any(fact.startswith((".", "[", "<")) for fact in found)}
    for command, flags in commands().items():
        probed = {fact.split()[1].partition("=")[0] for fact in recorded.get(f"{command}: flags", ())} | {"--help"}
        if command not in FORWARDING:
            gaps += [f"`{command} {flag}` is not probed" for flag in flags if flag not in probed]
        if flags and command not in exits and command not in INTERNAL:
            gaps.append(f"no scenario pins an exit code of `{command}`")
        if "--json" in flags and f"{command} --json" not in with_json:
            gaps.append(f"no scenario pins the output of `{command} --json`")
    gaps += [f"`{name}` pins nothing" for name, found in recorded.items() if not found]
    session.require(not gaps, "add scenarios and record them:\n" + "\n".join(gaps))
