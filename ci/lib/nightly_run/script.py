"""Process-level helpers: messages, exit codes, signals and the working directory."""

import contextlib
import os
import signal
import sys
import traceback
from collections.abc import Callable
from datetime import datetime, timezone
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class UsageError(Exception):
    """The command line is invalid. The script prints its usage and exits with 64."""


class Failure(Exception):
    """The script cannot continue and exits with 3."""


def log(message: str, descriptor: int = 1) -> None:
    """Prints a line that starts with the script's name. The write is unbuffered, so a signal handler may call this."""
    write_line(f"{Path(sys.argv[0]).name}: {message}", descriptor)


def write_line(text: str, descriptor: int = 1) -> None:
    data = f"{text}\n".encode(errors="replace")
    # Writes fail after a terminal has hung up or a pipe's reader has exited, but the reports must still be written.
    with contextlib.suppress(OSError):
        while data:
            data = data[os.write(descriptor, data) :]


def now() -> str:
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def shell_status(returncode: int) -> int:
    """Converts a return code of `subprocess` to a shell's exit status, which is 128 + N for signal N."""
    return returncode if returncode >= 0 else 128 - returncode


def on_signals(handler: Callable[[], None], *signals: signal.Signals) -> None:
    """Installs the handler, except for signals that were ignored when the script started, as SIGHUP is under nohup."""
    for number in signals:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda _number, _frame: handler())


def ignore_stop_signals() -> None:
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def current_directory() -> str:
    """Returns the working directory as the shell names it, with its symbolic links unresolved."""
    logical = os.environ.get("PWD", "")
    with contextlib.suppress(OSError):
        if os.path.isabs(logical) and os.path.samefile(logical, "."):
            return logical
    return os.getcwd()


def run_script(main: Callable[[list[str], str], int], usage: str | None) -> int:
    """Calls main(arguments, the caller's directory) in the root of the checkout and returns the exit code."""
    usage = (usage or "").rstrip()
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    if "--help" in sys.argv[1:] or sys.argv[1:2] == ["-h"]:
        write_line(usage)
        return 0
    try:
        caller = current_directory()
        os.chdir(ROOT)
        os.environ["PWD"] = str(ROOT)
        return main(sys.argv[1:], caller)
    except UsageError as error:
        log(f"{error}\n\n{usage}", 2)
        return 64
    except (Failure, OSError) as error:
        log(str(error), 2)
        return 3
    except Exception:  # Python would exit with 1, which here means that a violation was found.
        traceback.print_exc()
        return 3
