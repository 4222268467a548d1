"""Checks the installed header and the library against the last release's header."""

import os
import re
import shlex
import subprocess

from ..session import ROOT, Session, last_release

INCLUDE = ROOT.parents[2] / "checker/include"


def _assertions(released: str) -> str:
    """Returns C code that compiles only if the current header declares everything as the released one did."""
    text = re.sub(r"/\*.*?\*/|^#[^\n]*|extern \"C\" \{", "", released, flags=re.DOTALL | re.MULTILINE)
    code = ["#include <assay/check.h>", "#define SAME(condition) _Static_assert(condition, #condition)"]
    enums = re.findall(r"enum (\w+) \{(.*?)\};", text, re.DOTALL)
    structs = re.findall(r"struct (\w+) \{(.*?)\};", text, re.DOTALL)
    functions = re.findall(r"^(\w[^;{}()]*?\b(assay_\w+)\([^;]*;)", text, re.MULTILINE)
    Session.require(enums and structs and len(functions) == len(re.findall(r"\bassay_\w+\(", text)),
                    "a released header has declarations that this test cannot parse")
    for name, body in enums:
        code.append(f"enum released_{name} {{{body.replace('ASSAY_', 'RELEASED_ASSAY_')}}};")
        code += [f"SAME((int){value} == (int)RELEASED_{value});" for value in re.findall(r"ASSAY_\w+", body)]
    for name, body in structs:
        now, then = f"struct {name}", f"struct released_{name}"
        code += [f"{then} {{{body}}};", f"SAME(sizeof({now}) == sizeof({then}));"]
        for pointer, plain in re.findall(r"\(\*(\w+)\)[^;]*;|(\w+);", body):
            member = pointer or plain
            code.append(f"SAME(offsetof({now}, {member}) == offsetof({then}, {member}));")
            code.append(f"SAME(__builtin_types_compatible_p(__typeof__((({now} *)0)->{member}), "
                        f"__typeof__((({then} *)0)->{member})));")
    for declaration, name in functions:
        # The address requires the current header to declare the function and the library to define it. The repeated
        # declaration is an error if the types differ.
        code += [f"__typeof__({name}) *address_of_{name} = {name};", declaration]
    return "\n".join([*code, "int main(void) { return 0; }\n"])


def _build_and_run(session: Session, what: str, *arguments: str) -> None:
    # pkg-config cannot print every path, so it gets a relative one.
    libraries = subprocess.run(["pkg-config", "--libs", "assay-check"], capture_output=True, text=True, check=True,
                               cwd=session.programs.parent / "lib", env=os.environ | {"PKG_CONFIG_PATH": "."}).stdout
    compiler = shlex.split(os.environ.get("CC", "cc"))
    link = [f"-L{session.programs.parent}/lib", *shlex.split(libraries)]
    for command in ([*compiler, "-std=c11", "-Wall", "-Werror", "-o", "program", *arguments, *link], ["./program"]):
        done = subprocess.run(command, cwd=session.scratch, capture_output=True, text=True, check=False)
        session.require(done.returncode == 0, f"{what}: `{shlex.join(command)}` exited with {done.returncode}:\n{done.stderr}")


def header(session: Session) -> None:
    released = (last_release() / "check.h.txt").read_text()
    session.write("released/assay/check.h", released)
    session.write("assertions.c", _assertions(released))
    _build_and_run(session, "the released declarations", f"-I{INCLUDE}", "assertions.c")
    _build_and_run(session, "a program for the released header", "-Ireleased", str(ROOT / "library_user.c"))
