"""Tests assay system new --compose, without Compose or an image."""

import copy
import json
import os
import random
import subprocess
import tempfile
import unittest
from pathlib import Path

ASSAY = os.path.abspath(os.path.join(os.environ["ASSAY_BIN"], "assay"))
# The aliases that a node's shell has. This entry point prints what it gets.
PRELUDE = "alias exec='exec ' entrypoint='/usr/bin/python3 -S dump.py ' cmd=\"'from the image' \"\n. \"$0\""
DUMP = "import json, os, sys; print(json.dumps([sys.argv[1:], dict(os.environ)]))"


def server(number, **keys):
    return {"image": "db:1", "command": ["serve", f"--id={number}"], "entrypoint": None, "networks": {"default": None},
            "volumes": [{"type": "volume", "source": f"v{number}", "target": "/data"}], **keys}


def cluster():
    return {"name": "shop", "configs": {"motd": {"content": "costs $$5"}}, "services": {
        "db1": server(1, hostname="first", ports=[{"target": 81, "protocol": "udp"}, {"target": 80}], restart="always",
                      depends_on={"keys": {"condition": "service_completed_successfully"}}),
        "db2": server(2, networks={"default": {"aliases": ["db"], "ipv4_address": "10.1.1.2"}}, configs=[{"source": "motd"}]),
        "gate": {"build": {"context": "/src"}, "deploy": {"replicas": 2}, "expose": ["90"], "user": "7:7",
                 "tmpfs": ["/run:size=1m"]},
        "keys": {"image": "db:1", "volumes": [{"type": "volume", "source": "v1", "target": "/out"}], "environment": {"A": None}},
        "join": {"image": "db:1", "command": ["join"], "depends_on": {"db1": {"condition": "service_started"}}}}}


class ComposeTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.count = 0

    def convert(self, document, *flags):
        self.count += 1
        self.folder = self.scratch / f"system{self.count}"
        result = subprocess.run([ASSAY, "system", "new", self.folder, "--compose", "-", *flags], input=json.dumps(document),
                                capture_output=True, text=True, timeout=60)
        self.assertIn(result.returncode, (0, 64), (document, result.stderr))
        self.assertEqual(self.folder.exists(), result.returncode == 0, document)
        return result

    def lines(self):
        return [" ".join(line.split()) for line in (self.folder / "system").read_text().splitlines()]

    def test_describes_roles_tasks_and_omissions(self):
        output = self.convert(cluster()).stdout
        for line in ("role db", "hostnames first,db1 db2,db", "port 80", "volume v1:/data on first", "volume /data on db2",
                     "volume ./services/motd.content:/motd on db2", "after keys", "task keys", "volume v1:/out", "task join",
                     "after db", "hostnames gate-1,gate gate-2,gate", "image ${GATE_IMAGE:-docker-daemon:shop-gate:latest}",
                     "port 90", "user 7:7", "volume tmpfs:/run", "# restart (db1)"):
            self.assertIn(line, self.lines())
        self.assertEqual(self.lines().count("image ${DB_IMAGE:-db:1}"), 3)
        self.assertEqual((self.folder / "services/motd.content").read_text(), "costs $5")
        self.assertRegex(output, r"fixed addresses.*\(db2\)")

    def test_selects_services(self):
        self.assertIn("(gate, keys, join)", self.convert(cluster(), "--services", "db1,db2").stdout)
        self.assertEqual([line for line in self.lines() if line.startswith(("role", "task", "after", "volume /"))],
                         ["role db", "volume /data"])
        self.assertIn("no service 'db3'", self.convert(cluster(), "--services", "db3").stderr)

    def test_tells_configuration_from_data(self):
        for folder in "conf", "old", "empty":
            (self.scratch / folder).mkdir()
        for file in "conf/a", "old/a", "empty/.gitkeep", "a.conf":
            (self.scratch / file).touch()
        mounts = {"conf": "/etc/db", "old": "/data", "empty": "/e", "a.conf": "/a.conf", "new": "/n", "lost.key": "/k"}
        volumes = [{"type": "bind", "source": str(self.scratch / name), "target": target} for name, target in mounts.items()]
        self.convert({"services": {"db": server(1, volumes=volumes)}})
        self.assertEqual([line.split()[1] for line in self.lines() if line.startswith("volume")],
                         ["../conf:/etc/db", "/data", "/e", "../a.conf:/a.conf", "/n", "../lost.key:/k"])

    def test_groups_only_related_servers_in_the_order_of_their_start(self):
        waits = {"image": "db:1", "expose": ["80"], "depends_on": {"main": {"condition": "service_healthy"}}}
        for environment, hostnames in ({}, ["main", "copy"]), ({"SOURCE": "main:80"}, ["main copy"]):
            self.convert({"services": {"copy": {**waits, "environment": environment},
                                       "main": {"image": "db:1", "expose": ["80"]}}})
            self.assertEqual([line.split(" ", 1)[1] for line in self.lines() if line.startswith("hostnames")], hostnames)
            self.assertEqual(sum(line.startswith("after") for line in self.lines()), 1)

    def test_refusals_name_the_key(self):
        for key, value in (("network_mode", "host"), ("volumes_from", ["db2"]), ("command", "serve --id 1"), ("image", "a b"),
                           ("environment", ["A=1"]), ("hostname", "db2"), ("hostname", "a\nstart b"), ("user", "$(id)"),
                           ("volumes", [{"type": "volume", "target": "/a\nstart b"}]), ("secrets", [{"source": "none"}])):
            document = cluster()
            document["services"]["db1"][key] = value
            self.assertRegex(self.convert(document).stderr, rf"services\.db\d\.{key} ")
        document = cluster()
        document["services"]["db1"]["command"].append("--peer=10.1.1.2:80")
        self.assertIn("services.db2.networks.ipv4_address", self.convert(document).stderr)
        self.assertIn("--services", self.convert({"services": {f"db{i}": server(i) for i in range(10)}}).stderr)

    def test_values_stay_text(self):
        generator = random.Random(1)
        parts = ["$", "$$", "$HOME", "${A}", "$(exit 9)", "`exit 9`", "'", '"', "\\",
                 "\n", "\r", " ", "#", ";", "*", "~", "é", "cmd"]
        (self.scratch / "dump.py").write_text(DUMP)
        for _ in range(40):
            words = ["".join(generator.choices(parts, k=generator.randrange(5))) for _ in range(6)]
            names = generator.choice([["A", "B"], ["A", "node.name"], ["UID", "a b'$(exit 9)"]])
            command = generator.choice([None, [], words[2:]])
            service = server(1, command=command and [word.replace("$", "$$") for word in command],
                             environment={name: word.replace("$", "$$") for name, word in zip(names, words)})
            self.convert({"services": {"db": service}})
            for shell in ["sh"], ["bash", "--posix"]:
                output = subprocess.check_output([*shell, "-c", PRELUDE, self.folder / "services/db.sh"], cwd=self.scratch,
                                                 env={"PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8"})
                arguments, environment = json.loads(output)
                self.assertEqual(arguments, ["from the image"] if command is None else command)
                self.assertEqual([environment[name] for name in names], words[:2])

    def test_damaged_files_give_a_description_or_a_refusal(self):
        generator = random.Random(2)
        odd = [None, "", "x\ny", "/", -1, 10**12, 1.5, True, [], [1], [{}], {}, {"": None}, {"a\n": {"aliases": [1]}}]
        for _ in range(150):
            document = place = cluster()
            while True:
                key = generator.choice(list(place) if isinstance(place, dict) else range(len(place)))
                if not isinstance(place[key], (dict, list)) or not place[key] or generator.random() < 0.15:
                    break
                place = place[key]
            place[key] = copy.deepcopy(generator.choice(odd))
            self.convert(document)


unittest.main()
