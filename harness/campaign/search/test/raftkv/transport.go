package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

const tcpUserTimeout = 18 // TCP_USER_TIMEOUT, which the package syscall lacks.

var dialer = net.Dialer{Timeout: time.Second, Control: setUserTimeout}

// setUserTimeout makes a connection fail when its data stays unacknowledged for two seconds.
func setUserTimeout(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		// Without the option, a connection only recovers later from a partition.
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, 2000)
	})
}

func listen(port string, serve func(net.Conn)) {
	listener, err := net.Listen("tcp", net.JoinHostPort(os.Getenv("HOST"), port))
	must(err)
	for {
		conn, err := listener.Accept()
		must(err)
		go func() {
			serve(conn)
			_ = conn.Close()
		}()
	}
}

// deliver drops the messages that it cannot send.
func (s *server) deliver(to uint64, address string, queue chan []byte) {
	for {
		if conn, err := dialer.Dial("tcp", address); err == nil {
			for err == nil {
				data := <-queue
				for range len(queue) {
					data = append(data, <-queue...)
				}
				_ = conn.SetWriteDeadline(time.Now().Add(2 * time.Second))
				_, err = conn.Write(data)
			}
			_ = conn.Close()
		} else {
			time.Sleep(tick)
		}
		for range len(queue) {
			<-queue
		}
		s.events <- func() { s.node.ReportUnreachable(to) }
	}
}

func (s *server) send(messages []pb.Message) {
	for _, m := range messages {
		select {
		case s.peers[m.To] <- appendRecord(nil, entryRecord, &m):
		default:
		}
		if m.Type == pb.MsgSnap {
			// Raft ignores this report if the follower has answered in the meantime.
			time.AfterFunc(time.Second, func() {
				s.events <- func() { s.node.ReportSnapshot(m.To, raft.SnapshotFailure) }
			})
		}
	}
}

func (s *server) servePeer(conn net.Conn) {
	in := bufio.NewReader(conn)
	for {
		header, err := in.Peek(4)
		if err != nil || binary.BigEndian.Uint32(header) > 64<<20 {
			return
		}
		data := make([]byte, 8+binary.BigEndian.Uint32(header))
		if _, err := io.ReadFull(in, data); err != nil {
			return
		}
		var m pb.Message
		if kind, body, _ := nextRecord(data); kind == 0 || m.Unmarshal(body) != nil {
			return
		}
		// Raft tolerates the loss of a message that it refuses.
		s.events <- func() { _ = s.node.Step(m) }
	}
}

func (s *server) serveClient(conn net.Conn) {
	in, out := json.NewDecoder(conn), json.NewEncoder(conn)
	for {
		w := &waiter{done: make(chan response, 1)}
		if in.Decode(&w.request) != nil {
			return
		}
		s.events <- func() { s.accept(w) }
		if out.Encode(<-w.done) != nil {
			return
		}
	}
}
