"""The results and the job summary of the GitHub Action, for ci/lib/action_main.py."""
