"""The tests of ci/tools/mutate: cd ci/lib && /usr/bin/python3 -B -m unittest discover -t . -s mutation -p "*_test.py"."""
