"""The exit codes and exceptions of ci/tools/mutate."""

ALL_CAUGHT, SURVIVORS, INCOMPLETE, FAILED, WRONG_USAGE = 0, 1, 2, 3, 64


class Failure(Exception):
    """The measurement cannot continue. The message gives the cause and the fix."""


class WrongUsage(Failure):
    """The command line is invalid."""
