package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

const (
	tick          = 50 * time.Millisecond // The election timeout is 10 to 20 ticks.
	retryAfter    = 500 * time.Millisecond
	leaseTime     = 8 * tick // No follower votes for 10 ticks after a heartbeat.
	snapshotEvery = 300
	keptEntries   = 100
)

type waiter struct {
	request
	done           chan response
	seq, index     uint64
	isRead         bool
	deadline, sent time.Time
}

type server struct {
	node              *raft.RawNode
	memory            *raft.MemoryStorage
	wal               wal
	members           pb.ConfState
	peers             map[uint64]chan []byte
	events            chan func()
	id, leader, seq   uint64
	origin            string
	waiters           map[uint64]*waiter
	lock              sync.Mutex // Guards changes of the state.
	state             state
	applied, snapshot uint64
	saving            chan pb.Snapshot // Not nil while a snapshot is being written.
	leaderSince       time.Time
	leaseEnd          time.Time
}

func newServer() *server {
	s := &server{
		memory:  raft.NewMemoryStorage(),
		peers:   map[uint64]chan []byte{},
		events:  make(chan func(), 4096),
		waiters: map[uint64]*waiter{},
		state:   newState(),
	}
	var err error
	s.id, err = strconv.ParseUint(os.Getenv("ID"), 10, 64)
	must(err)
	s.origin = fmt.Sprintf("%d-%x", s.id, rand.Uint64())
	for i, address := range strings.Fields(os.Getenv("PEERS")) {
		id := uint64(i + 1)
		s.members.Voters = append(s.members.Voters, id)
		if id != s.id {
			s.peers[id] = make(chan []byte, 1024)
			go s.deliver(id, address, s.peers[id])
		}
	}
	must(os.Chdir(os.Getenv("DATA")))
	for _, directory := range []string{"wal", "snap", "."} {
		must(os.MkdirAll(directory, 0o755))
		syncPath(directory)
	}
	snapshot := pb.Snapshot{
		Data:     encode(s.state),
		Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: s.members},
	}
	loadSnapshot(&snapshot)
	s.restore(snapshot)
	must(s.memory.Append(s.wal.recover(snapshot.Metadata)))
	must(s.memory.SetHardState(s.wal.state))
	log.Printf("recovered snapshot %d and the log up to %d", s.snapshot, s.wal.last)
	s.node, err = raft.NewRawNode(&raft.Config{
		ID:              s.id,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         s.memory,
		Applied:         s.applied,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		CheckQuorum:     true,
		PreVote:         true,
		Logger:          &raft.DefaultLogger{Logger: log.Default()},
	})
	must(err)
	return s
}

func (s *server) run() {
	go listen(os.Getenv("PEER_PORT"), s.servePeer)
	go listen(os.Getenv("PORT"), s.serveClient)
	ticks := time.Tick(tick)
	for {
		select {
		case <-ticks:
			s.node.Tick()
			s.retry(retryAfter)
		case snapshot := <-s.saving:
			s.finishSnapshot(snapshot)
		case event := <-s.events:
			event()
			for range len(s.events) {
				(<-s.events)()
			}
		}
		for s.node.HasReady() {
			s.handle(s.node.Ready())
		}
	}
}

func (s *server) accept(w *waiter) {
	switch w.F {
	case "primary":
		w.done <- response{Type: "ok", Value: s.leader == s.id}
		return
	case "digest":
		w.done <- response{Type: "ok", Value: s.state.read(w.request)}
		return
	case "transfer":
		// A malformed name gives 0, which Raft ignores.
		to, _ := strconv.ParseUint(strings.Trim(string(w.Value), `"n`), 10, 64)
		s.node.TransferLeader(to)
		w.done <- response{Type: "ok"}
		return
	case "get", "read", "exists":
		w.isRead = true
		if s.leader == s.id && time.Now().Before(s.leaseEnd) {
			w.done <- response{Type: "ok", Value: s.state.read(w.request)}
			return
		}
	case "put", "write", "delete", "cas", "add":
	default:
		w.done <- response{Type: "unsupported"}
		return
	}
	s.seq++
	w.seq = s.seq
	w.deadline = time.Now().Add(w.Wait)
	s.waiters[w.seq] = w
	s.submit(w)
}

// submit gives a request to Raft, which forwards it to the leader. Each attempt to read has its own context.
func (s *server) submit(w *waiter) {
	if s.leader == raft.None || w.index != 0 {
		return
	}
	w.sent = time.Now()
	if w.isRead {
		s.seq++
		s.node.ReadIndex(fmt.Appendf(nil, "%s %d %d", s.origin, w.seq, s.seq))
		return
	}
	floor := w.seq
	for seq := range s.waiters {
		floor = min(floor, seq)
	}
	c := command{Origin: s.origin, Seq: w.seq, Floor: floor, F: w.F, Key: w.Key, Value: w.Value}
	_ = s.node.Propose(encode(c)) // retry submits a dropped proposal again.
}

func (s *server) retry(age time.Duration) {
	for _, w := range s.waiters {
		late := time.Now().After(w.deadline)
		switch {
		case late && (w.isRead || w.sent.IsZero()):
			s.answer(w, response{Type: "fail", Error: "unavailable"})
		case late:
			s.answer(w, response{Type: "info", Error: "timeout"})
		case time.Since(w.sent) >= age:
			s.submit(w)
		}
	}
}

func (s *server) answer(w *waiter, r response) {
	delete(s.waiters, w.seq)
	w.done <- r
}

func (s *server) handle(ready raft.Ready) {
	hasNewLeader := ready.SoftState != nil && ready.Lead != s.leader
	if hasNewLeader {
		s.leader = ready.Lead
		s.leaderSince, s.leaseEnd = time.Now(), time.Time{}
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.install(ready)
	}
	if bug("ack-before-fsync") && s.leader != s.id && len(ready.Entries) > 0 {
		s.wal.save(ready.HardState, ready.Entries, false)
		s.send(ready.Messages)
		must(s.memory.Append(ready.Entries))
		ready.HardState, ready.Entries, ready.Messages = pb.HardState{}, nil, nil
	}
	s.wal.save(ready.HardState, ready.Entries, ready.MustSync)
	must(s.memory.Append(ready.Entries))
	s.send(ready.Messages)
	for _, e := range ready.CommittedEntries {
		s.apply(e)
	}
	for _, read := range ready.ReadStates {
		words := strings.Fields(string(read.RequestCtx))
		seq, err := strconv.ParseUint(words[1], 10, 64)
		must(err)
		if w := s.waiters[seq]; words[0] == s.origin && w != nil && w.isRead && w.index == 0 {
			w.index = read.Index
			if len(s.peers) == 0 { // A single voter answers before it has committed an entry of its term.
				w.index = s.wal.last
			}
			if bug("read-before-apply") {
				w.index = s.applied
			}
		}
	}
	for _, w := range s.waiters {
		if w.isRead && w.index != 0 && w.index <= s.applied {
			s.renewLease(w.deadline.Add(-w.Wait))
			s.answer(w, response{Type: "ok", Value: s.state.read(w.request)})
		}
	}
	s.node.Advance(ready)
	if hasNewLeader {
		s.retry(0)
	}
}

// renewLease takes the arrival of a read that a majority has confirmed. Only the lease bugs make use of it.
func (s *server) renewLease(arrival time.Time) {
	switch {
	case arrival.Before(s.leaderSince):
	case bug("lease-on-wall-clock"):
		s.leaseEnd = arrival.Add(leaseTime).Round(0) // Round(0) strips the monotonic reading.
	case bug("lease-on-monotonic-clock"):
		s.leaseEnd = arrival.Add(leaseTime)
	}
}

func (s *server) apply(e pb.Entry) {
	var c command
	result := response{Type: "ok"}
	s.lock.Lock()
	if len(e.Data) > 0 {
		must(json.Unmarshal(e.Data, &c))
		if !s.state.apply(c) {
			result = response{Type: "fail", Error: "mismatch"}
		}
	}
	s.applied = e.Index
	s.lock.Unlock()
	if w := s.waiters[c.Seq]; c.Origin == s.origin && w != nil && !w.isRead {
		s.answer(w, result)
	}
	if s.saving == nil && s.applied >= s.snapshot+snapshotEvery {
		s.beginSnapshot(e)
	}
}

func (s *server) beginSnapshot(e pb.Entry) {
	log.Printf("taking a snapshot at %d", e.Index)
	view := s.state.clone()
	done := make(chan pb.Snapshot, 1)
	s.saving = done
	go func() {
		s.lock.Lock()
		data := encode(view)
		s.lock.Unlock()
		snapshot := pb.Snapshot{
			Data:     data,
			Metadata: pb.SnapshotMetadata{Index: e.Index, Term: e.Term, ConfState: s.members},
		}
		saveSnapshot(snapshot)
		done <- snapshot
	}()
}

func (s *server) finishSnapshot(snapshot pb.Snapshot) {
	s.saving = nil
	s.snapshot = snapshot.Metadata.Index
	_, err := s.memory.CreateSnapshot(s.snapshot, &s.members, snapshot.Data)
	must(err)
	must(s.memory.Compact(s.snapshot - keptEntries))
	s.wal.compact(s.snapshot)
	log.Printf("saved the snapshot at %d and compacted the log", s.snapshot)
}

func (s *server) install(ready raft.Ready) {
	if s.saving != nil {
		s.finishSnapshot(<-s.saving)
	}
	log.Printf("installing a snapshot at %d", ready.Snapshot.Metadata.Index)
	if bug("state-before-install") {
		s.wal.save(ready.HardState, nil, true)
	}
	saveSnapshot(ready.Snapshot)
	s.wal.reset(ready.Snapshot.Metadata)
	s.restore(ready.Snapshot)
	s.wal.compact(s.snapshot)
}

func (s *server) restore(snapshot pb.Snapshot) {
	must(s.memory.ApplySnapshot(snapshot))
	s.state.restore(snapshot.Data)
	s.applied = snapshot.Metadata.Index
	s.snapshot = snapshot.Metadata.Index
}
