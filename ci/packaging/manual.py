"""Formats a command's manual page with the man(7) macros."""

import re

from helps import Command

PLACES = """\
.SH FILES
These paths are relative to the installation prefix, which is /usr for the packages:
.TP
.I share/doc/assay/
README.md and the documentation that messages refer to, such as docs/reference/system\\-description.md.
.TP
.I share/assay/systems/
Descriptions of the systems that ship with Assay.
.TP
.I share/assay/examples/
Small example systems: assay run \\-\\-system examples/toy.
.PP
Messages that mention ci/NAME refer to scripts in Assay's source tree, which are not installed."""


def page_name(command: Command) -> str:
    """Returns a name such as assay-fs-ls, which man also finds as `man assay fs ls`."""
    return "-".join(command.words)


def _escaped(text: str) -> str:
    for plain, roff in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ("`", r"\(ga"), ('"', r"\(dq"), ("^", r"\(ha"),
                        ("~", r"\(ti"), ("…", "...")):
        text = text.replace(plain, roff)
    text = re.sub(r"[^\x00-\x7f]", lambda letter: rf"\[u{ord(letter[0]):04X}]", text)
    return r"\&" + text if text.startswith(".") else text


def _sentence(text: str) -> str:
    """Returns the first sentence with a lowercase initial, for the NAME section."""
    first = re.split(r"\.(?:\s|$)", " ".join(text.split()))[0]
    return first[:1].lower() + first[1:]


def _description(text: str) -> list[str]:
    lines = []
    for paragraph in text.split("\n\n"):
        lines.append(".PP")
        for line in paragraph.split("\n"):
            row = re.fullmatch(r" +(\S.*?)  +(\S.*)", line)
            if row:
                lines += [".TP 16", rf"\fB{_escaped(row[1])}\fR", _escaped(row[2])]
            elif line.startswith(" "):
                lines += [".IP", _escaped(line.strip()), ".PP"]
            else:
                lines += [".PP"] * line.startswith("Exit code") + [_escaped(line)]
    return [line for before, line in zip([".PP", *lines], lines) if (before, line) != (".PP", ".PP")]


def page(command: Command, related: list[Command], version: str, date: str) -> str:
    """Returns the page. `related` are the commands for SEE ALSO, and `date` is YYYY-MM-DD."""
    name = _escaped(page_name(command))
    lines = [f'.TH {name.upper()} 1 {date} "Assay {version}" "Assay manual"', ".nh", ".ad l",
             ".SH NAME", rf"{name} \- {_escaped(command.line or _sentence(command.text))}", ".SH SYNOPSIS"]
    for usage in command.usages:
        lines += [rf"\fB{_escaped(command.name)}\fR {_escaped(usage)}", ".br"]
    lines[-1:] = [".SH DESCRIPTION", *_description(command.text)]
    examples = command.examples or [example for below in command.commands for example in below.examples[:1]]
    if examples:
        lines.append(".SH EXAMPLES")
    for example, purpose in examples:
        lines += [".TP", rf"\fB{_escaped(example)}\fR", _escaped(purpose)]
    if command.commands:
        lines.append(".SH COMMANDS")
    heading = "commands"
    for below in command.commands:
        if below.heading != heading:
            heading = below.heading
            lines.append(f".SS {_escaped(heading.capitalize())}")
        lines += [".TP", rf"\fB{_escaped(page_name(below))}\fR(1)", _escaped(below.line)]
    if command.flags:
        lines.append(".SH OPTIONS")
    heading = "flags"
    for flag in command.flags:
        if flag.heading != heading:
            heading = flag.heading
            lines.append(f".SS {_escaped(heading.capitalize())}")
        value = rf" \fI{_escaped(flag.placeholder)}\fR" if flag.placeholder else ""
        lines += [".TP", rf"\fB{_escaped('--' + flag.name)}\fR{value}", _escaped(flag.help)]
    if command.name == "assay":
        lines.append(PLACES)
    lines += [".SH SEE ALSO", ", ".join(rf"\fB{_escaped(page_name(other))}\fR(1)" for other in related)]
    help_text = " ".join([command.text, *(flag.help for flag in command.flags)])
    for document in sorted(set(re.findall(r"\b(?:docs|histories)/[\w./-]+\.md", help_text))):
        lines += [".br", rf"\fIshare/doc/assay/{_escaped(document)}\fR below the prefix (/usr)"]
    return "\n".join(lines) + "\n"
