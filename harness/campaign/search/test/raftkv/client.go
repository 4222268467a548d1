package main

import (
	"bufio"
	"encoding/json"
	"net"
	"os"
	"strconv"
	"sync"
	"time"
)

type request struct {
	F      string          `json:"f"`
	Key    string          `json:"key,omitempty"`
	Value  json.RawMessage `json:"value,omitempty"`
	Client *int            `json:"client,omitempty"`
	Wait   time.Duration   `json:"wait,omitempty"`
}

type response struct {
	Type   string `json:"type"`
	Value  any    `json:"value"`
	Error  string `json:"error,omitempty"`
	Client *int   `json:"client,omitempty"`
}

type connection struct {
	net.Conn
	in *json.Decoder
}

// call sends a request once. Only a request that was never sent fails.
func (c *connection) call(r request, timeout time.Duration) (answer response) {
	deadline := time.Now().Add(timeout * 8 / 10)
	if c.Conn == nil {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(os.Getenv("HOST"), os.Getenv("PORT")), timeout/4)
		if err != nil {
			time.Sleep(min(50*time.Millisecond, timeout/4))
			return response{Type: "fail", Error: "cannot connect"}
		}
		c.Conn, c.in = conn, json.NewDecoder(conn)
		c.in.UseNumber()
	}
	r.Wait = timeout * 7 / 10
	_ = c.SetDeadline(deadline) // It fails only on a closed connection, and then so does the write.
	if json.NewEncoder(c).Encode(r) != nil || c.in.Decode(&answer) != nil {
		_ = c.Close()
		c.Conn = nil
		return response{Type: "info", Error: "no response"}
	}
	return answer
}

// runClient reads requests from standard input, and serves each client number over its own connection.
func runClient() {
	seconds, err := strconv.ParseFloat(os.Getenv("TIMEOUT"), 64)
	must(err)
	var printing sync.Mutex
	queues := map[int]chan request{}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var r request
		must(json.Unmarshal(lines.Bytes(), &r))
		number := 0
		if r.Client != nil {
			number = *r.Client
		}
		if queues[number] == nil {
			queue := make(chan request, 1)
			queues[number] = queue
			go func() {
				var c connection
				for r := range queue {
					answer := c.call(r, time.Duration(seconds*1e9))
					answer.Client = r.Client
					printing.Lock()
					must(json.NewEncoder(os.Stdout).Encode(answer))
					printing.Unlock()
				}
			}()
		}
		queues[number] <- r
	}
	must(lines.Err())
}
