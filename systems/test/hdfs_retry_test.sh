#!/usr/bin/env bash
# After a lost response, the HDFS client retries only the calls that a NameNode would not execute twice.
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=java
needs javac mvn python3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export XDG_CACHE_HOME=$scratch/cache

"$ASSAY_BIN/assay" system fetch hdfs
python3 - "$(dirname "$0")/../hdfs/client.sh" <<'END'
import json, os, re, socket, subprocess, sys, threading

calls = []
down, up = socket.socket(), socket.create_server(("127.0.0.1", 0))
down.bind(("127.0.0.1", 0))

def lose_responses():
    while True:
        with up.accept()[0] as connection:
            data = b""
            while not (found := re.findall(b"mkdirs|delete", data)) and (more := connection.recv(4096)):
                data += more
            calls.extend(found)

threading.Thread(target=lose_responses, daemon=True).start()
ports = [str(one.getsockname()[1]) for one in (down, up)]
variables = {"CLIENT": "failover", "TIMEOUT": "10", "HOST": "127.0.0.1", "PORT": ports[0],
             "NODES": " ".join("127.0.0.1:" + port for port in ports)}
with subprocess.Popen(["sh", sys.argv[1]], env=os.environ | variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
    for function in "mkdir", "mkdir", "delete":
        print(json.dumps({"f": function, "op": 1, "value": {"path": "/a", "exist_ok": True}}), file=client.stdin, flush=True)
        assert json.loads(client.stdout.readline())["type"] == "info"
assert calls.count(b"mkdirs") == 2 and calls.count(b"delete") > 1, calls
END
