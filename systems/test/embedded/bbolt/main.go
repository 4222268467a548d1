// Command bbolt serves "get KEY" and "put KEY VALUE" from bbolt. SYNC=off turns its syncs off.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("registers")

// A value spans several sectors, so that a power loss can tear it.
var padding = strings.Repeat(" ", 3000)

// A read transaction sees a commit before its last sync has returned.
var mutex sync.RWMutex

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func execute(db *bolt.DB, words []string) string {
	key := []byte(words[1])
	if words[0] == "put" {
		mutex.Lock()
		defer mutex.Unlock()
		check(db.Update(func(tx *bolt.Tx) error { return tx.Bucket(bucket).Put(key, []byte(words[2]+padding)) }))
		return "ok"
	}
	mutex.RLock()
	defer mutex.RUnlock()
	response := "none"
	check(db.View(func(tx *bolt.Tx) error {
		if value := tx.Bucket(bucket).Get(key); value != nil {
			response = strings.TrimSpace(string(value))
		}
		return nil
	}))
	return response
}

func main() {
	options := &bolt.Options{NoSync: os.Getenv("SYNC") != "on"}
	options.NoGrowSync = options.NoSync
	db, err := bolt.Open(filepath.Join(os.Getenv("DATA"), "db"), 0o600, options)
	check(err)
	check(db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	listener, err := net.Listen("tcp", net.JoinHostPort(os.Getenv("HOST"), os.Getenv("PORT")))
	check(err)
	for {
		connection, err := listener.Accept()
		check(err)
		go func() {
			defer connection.Close()
			for lines := bufio.NewScanner(connection); lines.Scan(); {
				fmt.Fprintln(connection, execute(db, strings.Fields(lines.Text())))
			}
		}()
	}
}
