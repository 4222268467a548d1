// Raftkv is a small replicated key-value store on go.etcd.io/raft/v3, and its Assay client.
// BUG is a comma-separated list of planted bugs. Without it, the server is meant to be correct.
package main

import (
	"log"
	"os"
	"slices"
	"strings"
)

// README.md describes these bugs. ci/search-benchmark reads their names from here, one per line.
var knownBugs = []string{
	"restore-merges",
	"snapshot-not-synced",
	"read-before-apply",
	"ack-before-fsync",
	"state-before-install",
	"recovery-deletes-first",
	"snapshot-of-live-state",
	"suffix-not-truncated",
	"fsync-error-ignored",
	"lease-on-wall-clock",
	"lease-on-monotonic-clock",
}

var enabledBugs = strings.FieldsFunc(os.Getenv("BUG"), func(r rune) bool { return r == ',' })

func bug(name string) bool { return slices.Contains(enabledBugs, name) }

func must(err error) {
	if err != nil {
		log.Printf("fatal: %v", err)
		os.Exit(3)
	}
}

func main() {
	log.SetFlags(log.Lmicroseconds)
	for _, name := range enabledBugs {
		if !slices.Contains(knownBugs, name) {
			log.Fatalf("unknown bug %q in BUG; the bugs are: %s", name, strings.Join(knownBugs, ", "))
		}
	}
	if len(os.Args) == 2 && os.Args[1] == "client" {
		runClient()
		return
	}
	if os.Getenv("HOST") == "" || os.Getenv("DATA") == "" {
		log.Fatal("run this program through Assay")
	}
	newServer().run()
}
