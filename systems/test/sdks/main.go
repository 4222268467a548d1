// A node that fails an assertion once, if $FAILS names it, and is killed at once afterwards.
package main

import (
	"os"
	"syscall"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

func main() {
	assert.Reachable("the node has started", nil)
	time.Sleep(500 * time.Millisecond)
	_, notYet := os.Stat("failed")
	if notYet != nil && os.Getenv("FAILS") == os.Getenv("NAME") {
		os.WriteFile("failed", nil, 0o644)
		assert.Always(false, "planted", map[string]any{"term": 7})
		syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	time.Sleep(time.Hour)
}
