#!/usr/bin/env bash
# Tests that a node which is not live leaves the stacks of Python, Go and Java, and that getting them changes no finding.
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib.sh"
needs python3 namespaces
cd "$scratch" || exit 1
export PYTHONDONTWRITEBYTECODE=1 BUG=deadlock
cp -r "$here/mirror" mirror
# The dumps of Python and Go have these words.
echo 'log-errors Fatal|SIGABRT|goroutine' >>mirror/system
stacks=$store/latest/logs/stacks-n2.txt

hangs() {
  expect 1 'stacks +/.*/logs/stacks-n2.txt' "$assay" run --system ./mirror --store "$store" --nemesis none --time 3s --live-within 2s \
    --clients 6 --client-processes 1 --rate 200 --last-stop 200ms
  expect 0 true jq -e '[.findings[] | select(.status == "violated").check] == ["liveness"] and .crashes.count == 0' "$store/latest/result.json"
  [ ! -e "$store/latest/logs/stacks-nemesis.txt" ] || fail "Assay saved its own stacks"
}
has_frame() { grep -q "$1" "$stacks" || fail "no frame $1: $(head -c 3000 "$stacks")"; }

if have go; then
  cat >stuck.go <<'END'
package main

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

//go:noinline
func lockTwice(lock *sync.Mutex) {
	lock.Lock()
	lock.Lock()
}

func main() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGQUIT)
	go lockTwice(new(sync.Mutex))
	time.Sleep(time.Hour)
}
END
  GOTELEMETRY=off GOCACHE=$scratch/cache go build -ldflags '-s -w -buildid=' -o stuck stuck.go || fail "cannot build the program in Go"
  BESIDE=$scratch/stuck hangs
  has_frame main.lockTwice
  printf '#!/bin/sh\nexec %s 2>>"$DATA/own.txt"\n' "$scratch/stuck" >redirected
  chmod +x redirected
  GOTRACEBACK=crash BESIDE=$scratch/redirected hangs
  has_frame main.lockTwice
fi

if have javac; then
  cat >Stuck.java <<'END'
public class Stuck {
  static synchronized void holdForever() {
    while (true) {
      java.util.concurrent.locks.LockSupport.park();
    }
  }

  static synchronized void awaitMonitor() {}

  public static void main(String[] arguments) {
    synchronized (Stuck.class) {
      Thread.ofVirtual().start(() -> awaitMonitor());
      holdForever();
    }
  }
}
END
  javac Stuck.java || fail "cannot build the program in Java"
  BESIDE="java -Xshare:auto -XX:TieredStopAtLevel=1 -cp $scratch Stuck" hangs
  has_frame Stuck.holdForever
  has_frame Stuck.awaitMonitor
fi

echo 'stacks echo "asked $NAME at $EXTRA_PORT"; kill -ABRT $PID' >>mirror/system
hangs
has_frame 'asked n2 at [0-9]'
has_frame install_copy

printf '%s\n' 'setup false' 'setup-time 2s' | cat mirror/system - >system
mkdir unready && cp mirror/mirror.py system unready
expect 3 'setup did not succeed' "$assay" run --system ./unready --store "$store"
has_frame 'in serve'

BUG='' expect 0 '' "$assay" run --system ./mirror --store "$store" --nemesis none --time 1s --final 0s --clients 6 --rate 300
[ ! -e "$stacks" ] || fail "a valid run has stacks"
expect_nothing_left "after the runs"
finish
