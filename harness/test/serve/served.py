"""Helpers for the tests of `assay serve`: a server on a free loopback port, and sample stores."""
import http.client
import json
import os
import pathlib
import subprocess
import urllib.parse

ASSAY = os.path.join(os.environ["ASSAY_BIN"], "assay")
RELEASED = pathlib.Path(__file__).parent.parent / "released/6991645/runs.tar.zst"
TIMEOUT_S = 60


class Server:
    def __init__(self, store, *flags):
        self.process = subprocess.Popen([ASSAY, "serve", "--store", store, "--listen", "0", "--json", *flags],
                                        stdout=subprocess.PIPE)
        self.url = json.loads(self.process.stdout.readline())["url"]
        self.port = urllib.parse.urlsplit(self.url).port

    def stop(self, signal=15):
        self.process.send_signal(signal)
        self.process.stdout.close()
        code = self.process.wait(TIMEOUT_S)
        assert code == 0, f"assay serve exited with {code}"

    def begin(self, path, method="GET", **headers):
        """Sends a request and returns the response without reading its body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        connection.request(method, path, headers={"Connection": "close", **headers})
        return connection.getresponse()

    def get(self, path, method="GET", **headers):
        with self.begin(path, method, **headers) as response:
            response.body = response.read()
        response.text = response.body.decode(errors="replace")
        return response

    def rows(self, path="/runs.json"):
        return json.loads(self.get(path).body)


def write(path, content):
    """Writes a string unchanged, a list as JSON lines, and any other value as JSON."""
    path.parent.mkdir(parents=True, exist_ok=True)
    records = content if isinstance(content, list) else [content]
    path.write_text(content if isinstance(content, str) else "".join(json.dumps(one) + "\n" for one in records))


def make_run(directory, verdict="valid", day=1, operations=1000, fault="kill", **result):
    write(directory / "test.json", {"name": directory.parent.name, "began": f"2026-01-{day:02}T00:00:00Z", "seed": day})
    write(directory / "result.json", {"verdict": verdict, "sentence": f"It is {verdict}.", "operations": operations,
                                      "seconds": 10, "faults": {f"{fault}-one": {"family": fault, "installed": 2}},
                                      **result})
    return directory


def finding(name, *kinds, **members):
    return {"class": name, "faults": kinds, "title": f"{name} ({', '.join(kinds) or 'no fault'})", "known": False, "count": 1,
            "sentence": "It broke.", "shrunk": {"found": True, "out_of_time": False}, **members}


def make_search(store, day, name="db", **members):
    """Writes the summary of a search that began on a day of January, and returns its path."""
    path = store / f"searches/search-{name}-202601{day:02}T000000Z.json"
    is_invalid = any(not one["known"] for one in members.get("findings", []))
    write(path, {"verdict": "invalid" if is_invalid else "valid", "sentence": "It ended. That is all.", "search": 1, "seeds": 2,
                 "valid": 2, "name": name, "began": f"2026-01-{day:02}T00:00:00Z", "file": str(path), "findings": [],
                 "tested": {"system": name, "version": f"1.{day}"}, "runs": [{"seed": 1, "verdict": "valid", "run": ""}],
                 "faults": [{"name": "kill-one", "count": 2, "in_valid_runs": 2}], "settings": {"nodes": [3]},
                 "situations": [{"name": "read", "reached": True, "runs_reached": 2}], **members})
    return path


def unpack_released(store):
    """Unpacks the run that release 6991645 stored, and returns its URL path."""
    store.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-xf", RELEASED, "-C", store, "--strip-components=1"], check=True)
    return "/store/released/20261224T025723Z/"
