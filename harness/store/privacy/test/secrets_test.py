"""Plants secrets in variables, files and logs, and searches everything that leaves a run for them."""

import base64
import contextlib
import io
import json
import os
import random
import re
import shutil
import subprocess
import tarfile
import tempfile
import time
import unittest
import urllib.error
import urllib.request
import zlib
from pathlib import Path

ASSAY = os.path.abspath(os.environ["ASSAY_BIN"] + "/assay")
STORE = Path(__file__).resolve().parents[3] / "test/e2e/lagging"
RUN = "run --system ./db --provider host --nemesis none --final 0s --clients 2 --rate 200 --request-timeout 60s".split()
VARIABLES = {"DB_PASSWORD": "PLANTED-without-digits", "API_TOKEN": 'PLANTED"<&7', "DB_URL": "db://app:PLANTED-3@db",
             "UNUSED_SECRET": "UNUSED-a1b2c3"}
FILES = {
    "db.yaml": "password: PLANTED-4\n",
    "db-password.txt": "PLANTED-5\n",
    "production.ini": "PLANTED-6\n",
    "signing.asc": "-----BEGIN PGP PRIVATE KEY BLOCK-----\nPLANTED-7\n",
    "node.sh": """
        # Production uses production.ini.
        grep -q PLANTED-4 db.yaml && : "${DB_PASSWORD:?}" signing.asc || exit
        echo "$ASSAY_SECRET" >made.conf
        mkdir -p more && echo PLANTED-$((8)) >more/log
        echo "ERROR as $DB_PASSWORD, $API_TOKEN, $DB_URL, $ASSAY_SECRET, $(cut -d ' ' -f 2 db.yaml), $(cat db-password.txt)"
        printf 'ERROR %485s%s\\n' cut: "$DB_PASSWORD"
        printf 'generated password=%sED-9\\n' PLANT
        mkdir crashed-once && exit 1
        exec python3 server.py""".replace("PLANTED-$", "PLANT''ED-$"),
}
FAILING_CLIENT = """import json
    sys.stdin.readline()
    print(os.environ["ASSAY_SECRET"], file=sys.stderr)
    print(json.dumps({"type": "fail", "error": "denied: PLANTED-4 " + os.getenv("API_TOKEN", "")}), flush=True)
    server =""".replace("    ", "")


def unpacked(data):
    """Returns the data with everything that is compressed in it."""
    if data.startswith(b"\x1f\x8b"):
        with tarfile.open(fileobj=io.BytesIO(data)) as pack:
            return b"\n".join(unpacked(pack.extractfile(member).read()) for member in pack if member.isfile())
    if data.startswith(b"\x28\xb5\x2f\xfd"):
        return subprocess.check_output(["zstd", "-dc"], input=data)
    for block in re.findall(rb"[A-Za-z0-9+/]{40,}=*", data):
        with contextlib.suppress(ValueError, zlib.error):
            data += b"\ninflated " + zlib.decompress(base64.b64decode(block), 47)
    return data


class SecretsTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        shutil.copytree(STORE, "db")
        for name, text in FILES.items():
            Path("db", name).write_text(text)
        Path("db/client.py").write_text(Path("db/client.py").read_text().replace("server =", FAILING_CLIENT))
        Path("db/system").write_text("start exec sh node.sh\nclient exec python3 client.py\nmodel register\nnodes 1\n"
                                     "variables DB_PASSWORD DB_URL\nlog-errors ERROR\nversion echo $API_TOKEN\n")

    def start(self, *words, **variables):
        child = self.enterContext(subprocess.Popen([ASSAY, *words], env=os.environ | variables, stdin=subprocess.DEVNULL,
                                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(child.kill)
        return child

    def assay(self, code, *words, **variables):
        child = self.start(*words, **variables)
        output = child.communicate(timeout=200)[0]
        self.assertEqual(child.returncode, code, output)
        return output

    def assert_clean(self, data):
        generated = Path("store/latest/nodes/n1/made.conf").read_bytes()[:16]
        data = unpacked(data)
        self.assertEqual([data[max(0, at.start() - 80):at.end() + 20] for at in re.finditer(b"PLANTED|" + generated, data)], [])

    def check_pack_and_site(self):
        """Neither command gets the variables."""
        output = self.assay(0, "pack", "latest", "--force", "--output", "p.tar.gz")
        self.assertRegex(output, rb"(?s)your files in the pack:.*system/db.yaml.*left out:.*nodes/n1/made.conf")
        self.assertIn(b"ERROR as XXXX", unpacked(Path("p.tar.gz").read_bytes()))
        self.assert_clean(Path("p.tar.gz").read_bytes())
        url = json.loads(self.start("serve", "--listen", "0", "--json").stdout.readline())["url"]
        paths = [f"{folder}/{name}" for folder, _, names in os.walk("store") for name in ("", "?pack", *names)]
        served = b""
        for path in "runs.json", *paths, *(path + "?from=1" for path in paths):
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with contextlib.suppress(urllib.error.HTTPError), opener.open(url + path) as response:
                served += unpacked(response.read())
        self.assertIn(b"generated password=XXXX", served)
        self.assert_clean(served)
        self.assertEqual(subprocess.call(["grep", "-r", "UNUSED-", "store"]), 1)

    def test_a_search_shows_no_secret_and_its_pack_replays(self):
        self.assert_clean(self.assay(1, *RUN, "--time=1s", "--for=1m", "--seeds=1", "--junit=j.xml", "--json", **VARIABLES))
        for name in "j.xml", "store/search-db.json", "store/latest/finding.json", "store/latest/report.html":
            self.assert_clean(Path(name).read_bytes())
        self.assertRegex(unpacked(Path("store/latest/report.html").read_bytes()), rb"(?s)inflated .*denied: XXXX")
        self.assertFalse(Path("store/latest/.fingerprints").exists())
        self.check_pack_and_site()
        shutil.rmtree("db")
        os.mkdir("received")
        subprocess.check_call(["tar", "-xf", "p.tar.gz", "-C", "received", "--strip-components=1"])
        self.assay(1, "judge", "received")
        output = self.assay(1, "replay", "received", "--trust", "--confirm")
        self.assertRegex(output, rb"(?s)did not store the secret in DB_PASSWORD.*recurred in try 1")
        Path("received/system/node.sh").write_text("exec python3 server.py")
        self.assertIn(b"only a mask", self.assay(125, "replay", "received", "--trust", "--confirm", "--tries=1"))

    def test_a_live_or_killed_run_shows_no_secret(self):
        run = self.start(*RUN, "--time=100s", **VARIABLES)
        while run.poll() is None and subprocess.call(["grep", "-rqs", "denied", "store/latest/parts"]) != 0:
            time.sleep(0.05)
        self.check_pack_and_site()
        run.kill()
        subprocess.check_call(["flock", "store/latest/", "true"])
        self.assert_clean(self.assay(3, "judge", "latest"))
        self.assert_clean(self.assay(0, "report", "latest", "--output", "-"))
        self.check_pack_and_site()
        Path("store/latest/.fingerprints").write_text("damaged")
        self.assertIn(b"cannot mask", self.assay(3, "pack", "latest"))

    def test_an_older_run_is_masked_while_it_is_packed(self):
        Path("old/nodes/n1").mkdir(parents=True)
        Path("old/test.json").write_text('{"variables": {"A_TOKEN": "PLANTED-1"}, "command": "A_TOKEN=PLANTED-1 assay run"}')
        Path("old/nodes/n1/log").write_text("PLANTED-1 PLANTED-2")
        Path("old/report.html").write_bytes(base64.b64encode(zlib.compress(bytes(range(99)) + b"PLANTED-1" * 9)))
        subprocess.run(["zstd", "-qo", "old/history.jsonl.zst"], input=b"history with PLANTED-1", check=True)
        self.assertIn(b"did not mask its secrets", self.assay(0, "pack", "old", "--output", "p.tar.gz", B_TOKEN="PLANTED-2"))
        self.assertIn(b"history with XXXX", unpacked(Path("p.tar.gz").read_bytes()))
        self.assertNotIn(b"PLANTED", unpacked(Path("p.tar.gz").read_bytes()))

    def test_a_value_that_one_file_reveals_is_masked_in_all(self):
        Path("db/client.py").write_text((STORE / "client.py").read_text())
        Path("db/system").write_text("start exec sh node.sh\nclient exec python3 client.py\nmodel register\nnodes 1\n"
                                     "setup : redis-cli -p 6379 -a PLANTED-1 ping\nlog-errors ERROR\n")
        Path("db/node.sh").write_text("""
            echo "$ASSAY_SECRET" >made.conf
            word=sunflower other=PLANTED-2
            echo "ERROR tried PLANTED-1, $other and $word in vain"
            echo "+ mysql -P3306 -p$other"
            echo "password: $word"
            exec python3 server.py""")
        self.assay(1, *RUN, "--time=1s")
        self.assertIn(b"a replay uses its mask", self.assay(0, "pack", "latest", "--output", "p.tar.gz"))
        self.assert_clean(Path("p.tar.gz").read_bytes())
        self.assertNotIn(b"sunflower", unpacked(Path("p.tar.gz").read_bytes()))
        os.mkdir("received")
        subprocess.check_call(["tar", "-xf", "p.tar.gz", "-C", "received", "--strip-components=1"])
        self.assertIn("-p 6379 -a XXXXXXXXX ping", Path("received/system/system").read_text())
        for name in "report.html", "REPORT.md", "result.json":
            self.assertIn("and XXXXXXXXX in vain", Path("received", name).read_text())
        self.assay(1, "replay", "received", "--trust")

    def test_a_report_is_left_out_if_its_history_has_a_logged_secret(self):
        Path("run/nodes/n1").mkdir(parents=True)
        Path("run/test.json").write_text('{"masked_variables": []}')
        Path("run/nodes/n1/log").write_text("AUTH PLANTED-1")
        Path("run/report.html").write_bytes(base64.b64encode(zlib.compress(bytes(range(99)) + b"PLANTED-1" * 9)))
        subprocess.run(["zstd", "-qo", "run/history.jsonl.zst"], input=b'{"error": "PLANTED-1"}', check=True)
        self.assertRegex(self.assay(0, "pack", "run", "--output", "p.tar.gz"), rb"(?s)another verdict.*left out:\s*report.html")
        self.assertNotIn(b"PLANTED", unpacked(Path("p.tar.gz").read_bytes()))

    def test_a_value_is_masked_before_the_place_that_reveals_it(self):
        text = b"sunflower PLANTED-1\n" + b"mkdir -p logs\n" * 200_000 + b"curl -u app:PLANTED-1\nAUTH sunflower\n"
        subprocess.run(["zstd", "-qo", "output.zst"], input=text, check=True)
        self.assertTrue(self.assay(0, "mask", "output.zst") == re.sub(b"PLANTED-1|sunflower", b"X" * 9, text))

    def test_a_history_keeps_its_data(self):
        text = b'{"value": {"password": "value-1", "token": "a1b2c3d4e5f6"}, "f": "write", "error": "mysql -p%s"}\n'
        Path("history.jsonl").write_bytes(text % b"write")
        self.assertIn(b'"value-1", "token": "a1b2c3d4e5f6"}, "f": "write"', self.assay(0, "mask", "history.jsonl"))
        Path("history.jsonl").write_bytes(text % b"PLANTED-1")
        self.assertIn(text % b"XXXXXXXXX", self.assay(0, "mask", "history.jsonl"))

    def test_a_large_file_is_masked_across_its_chunks(self):
        text = b"".join(random.Random(1).choices([b"PLANTED-1", b" password=PLANTED-2 "], k=600_000))
        Path("big.log").write_bytes(text)
        self.assertTrue(self.assay(0, "mask", "big.log", A_TOKEN="PLANTED-1") == re.sub(b"PLANTED-.", b"X" * 9, text))

    def test_json_stays_json(self):
        parts, choose = [*"\"'\\\n\1 :=,{]@é", "password", "token", "a1b2c3d4e5f6", "://", "0001",
                         "AUTH ", "curl -u ", "mysql -p", "-a "], random.Random(1).choices
        rows = [{"".join(choose(parts, k=3)): choose(["".join(choose(parts, k=9)), 123456, ["ab12"]])[0]} for _ in range(50_000)]
        Path("rows.log").write_text(json.dumps(rows))
        output = self.assay(0, "mask", "rows.log", A_PASSWORD="0001")
        warning, masked = output.split(b"\n")
        self.assertIn(b"too many different secrets", warning)
        self.assertNotEqual(json.loads(masked), rows)


unittest.main()
