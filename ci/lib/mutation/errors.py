"""How ci/mutate ends."""

ALL_CAUGHT, SURVIVORS, INCOMPLETE, FAILED, WRONG_USAGE = 0, 1, 2, 3, 64


class Failure(Exception):
    """Nothing can be measured; the text names the cause and the cure."""


class WrongUsage(Failure):
    """The command line asks for what there is not."""
