// Shows, without Assay, that VerifyLeader of hashicorp/raft 1.8.0 can succeed at a deposed leader.
// Copy this file to an empty directory, and run:
//
//	go mod init check && go get github.com/hashicorp/raft@v1.8.0 && go mod tidy && go run .
//
// Three nodes run in this process, with the default timeouts. The network only delays messages.
// Exit codes: 1 VerifyLeader succeeded after the successor's commit, 0 it failed, 3 a step failed.
package main

import (
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A slowLink is the first leader's transport.
type slowLink struct {
	*raft.InmemTransport
	delaysHeartbeats, delaysAll atomic.Bool
	held, release               chan struct{}
}

func (*slowLink) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (link *slowLink) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest,
	response *raft.AppendEntriesResponse) error {
	if link.delaysAll.Load() {
		select {}
	}
	err := link.InmemTransport.AppendEntries(id, to, request, response)
	if request.PrevLogEntry == 0 && link.delaysHeartbeats.Load() {
		link.held <- struct{}{}
		<-link.release
	}
	return err
}

func (link *slowLink) TimeoutNow(id raft.ServerID, to raft.ServerAddress, request *raft.TimeoutNowRequest,
	response *raft.TimeoutNowResponse) error {
	link.delaysAll.Store(true)
	return link.InmemTransport.TimeoutNow(id, to, request, response)
}

func check(step string, err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, step+":", err)
		os.Exit(3)
	}
}

func start(id raft.ServerID, transport raft.Transport) *raft.Raft {
	settings := raft.DefaultConfig()
	settings.LocalID, settings.LogOutput = id, io.Discard
	store := raft.NewInmemStore()
	node, err := raft.NewRaft(settings, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
	check("start", err)
	return node
}

func awaitLeadership(node *raft.Raft) {
	select {
	case <-node.LeaderCh():
	case <-time.After(10 * time.Second):
		check("election", os.ErrDeadlineExceeded)
	}
}

func main() {
	transports := map[raft.ServerAddress]*raft.InmemTransport{}
	for _, name := range []raft.ServerAddress{"a", "b", "c"} {
		_, transports[name] = raft.NewInmemTransport(name)
	}
	for _, from := range transports {
		for name, to := range transports {
			if name != "a" { // Requests to a are late too.
				from.Connect(name, to)
			}
		}
	}
	link := &slowLink{InmemTransport: transports["a"], held: make(chan struct{}, 2), release: make(chan struct{})}
	a, b := start("a", link), start("b", transports["b"])
	start("c", transports["c"])
	check("bootstrap", a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}).Error())
	awaitLeadership(a)
	check("add b", a.AddVoter("b", "b", 0, 0).Error())
	check("add c", a.AddVoter("c", "c", 0, 0).Error())
	check("barrier", a.Barrier(0).Error())
	time.Sleep(300 * time.Millisecond) // Both followers catch up.

	link.delaysHeartbeats.Store(true)
	<-link.held
	<-link.held
	a.LeadershipTransferToServer("b", "b")
	awaitLeadership(b)
	check("write at b", b.Apply([]byte("new"), 0).Error())

	verification := a.VerifyLeader()
	time.Sleep(50 * time.Millisecond)
	close(link.release) // The responses to the old heartbeats arrive.
	err := verification.Error()
	fmt.Printf("b has committed a write in term %d. Then VerifyLeader at a, in term %d, returned %v\n",
		b.CurrentTerm(), a.CurrentTerm(), err)
	if err == nil {
		os.Exit(1)
	}
}
