// Probe is probe.c in Go, without the crash.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"
)

const (
	wait              = 100 * time.Millisecond
	clockMonotonicRaw = 4
)

var start = time.Now()

func trueTime() float64 {
	var now syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonicRaw, uintptr(unsafe.Pointer(&now)), 0)
	return float64(now.Nano()) / 1e9
}

func repeat(way string, block func()) {
	for {
		trueBegan, began := trueTime(), time.Since(start).Seconds()
		block()
		fmt.Printf("%s %f %f %f %f %f\n", way, trueBegan, trueTime(), began, time.Since(start).Seconds(),
			float64(time.Now().UnixNano())/1e9)
	}
}

func main() {
	listener, err := net.Listen("tcp", "127.0.0.1:"+os.Getenv("PORT"))
	if err != nil {
		log.Fatal(err)
	}
	defer listener.Close()
	go repeat("sleep", func() { time.Sleep(wait) })
	repeat("deadline", func() {
		limited, cancel := context.WithTimeout(context.Background(), wait)
		<-limited.Done()
		cancel()
	})
}
