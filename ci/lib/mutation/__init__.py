"""The implementation of ci/tools/mutate. The entry point is command.py."""
