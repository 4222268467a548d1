"""What ci/mutate is made of; command.py is where to begin."""
