package main

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

const segmentBytes = 16 << 10

const (
	entryRecord = iota + 1
	stateRecord
	resetRecord // Discards all earlier entries.
	snapshotRecord
)

// appendRecord appends a length, a checksum, the kind and the value. Files and messages between peers share this format.
func appendRecord(buffer []byte, kind byte, value interface{ Marshal() ([]byte, error) }) []byte {
	data, err := value.Marshal()
	must(err)
	data = append([]byte{kind}, data...)
	buffer = binary.BigEndian.AppendUint32(buffer, uint32(len(data)))
	buffer = binary.BigEndian.AppendUint32(buffer, crc32.ChecksumIEEE(data))
	return append(buffer, data...)
}

// nextRecord returns the kind 0 for a damaged record.
func nextRecord(data []byte) (kind byte, body, rest []byte) {
	if len(data) < 9 {
		return
	}
	end := 8 + int(binary.BigEndian.Uint32(data))
	if end == 8 || end > len(data) || crc32.ChecksumIEEE(data[8:end]) != binary.BigEndian.Uint32(data[4:]) {
		return
	}
	return data[8], data[9:end], data[end:]
}

func syncPath(path string) {
	file, err := os.Open(path)
	must(err)
	must(file.Sync())
	must(file.Close())
}

func writeAtomically(path string, data []byte) {
	must(os.WriteFile(path+".tmp", data, 0o644))
	if bug("snapshot-not-synced") && filepath.Ext(path) == ".snap" {
		must(os.Rename(path+".tmp", path))
		syncPath(filepath.Dir(path))
		return
	}
	syncPath(path + ".tmp")
	must(os.Rename(path+".tmp", path))
	syncPath(filepath.Dir(path))
}

func list(directory, extension string) (paths []string) {
	entries, err := os.ReadDir(directory)
	must(err)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == extension {
			paths = append(paths, filepath.Join(directory, entry.Name()))
		}
	}
	return paths
}

func saveSnapshot(snapshot pb.Snapshot) {
	path := fmt.Sprintf("snap/%012d.snap", snapshot.Metadata.Index)
	writeAtomically(path, appendRecord(nil, snapshotRecord, &snapshot))
	for _, old := range list("snap", ".snap") {
		if old < path {
			must(os.Remove(old))
		}
	}
}

func loadSnapshot(snapshot *pb.Snapshot) {
	if paths := list("snap", ".snap"); len(paths) > 0 {
		data, err := os.ReadFile(slices.Max(paths))
		must(err)
		kind, body, _ := nextRecord(data)
		if kind != snapshotRecord {
			must(fmt.Errorf("%s is damaged", slices.Max(paths)))
		}
		snapshot.Reset()
		must(snapshot.Unmarshal(body))
	}
}

type segment struct {
	path    string
	highest uint64
}

type wal struct {
	file         *os.File
	segments     []segment
	number, size int
	state        pb.HardState
	last         uint64
}

// replay returns the entries that follow the snapshot.
func (w *wal) replay(snapshot pb.SnapshotMetadata) (entries []pb.Entry) {
	torn := ""
	for _, path := range list("wal", ".wal") {
		data, err := os.ReadFile(path)
		must(err)
		_, err = fmt.Sscanf(path, "wal/%d.wal", &w.number)
		must(err)
		w.size = len(data)
		current := segment{path: path}
		for len(data) > 0 {
			kind, body, rest := nextRecord(data)
			if torn != "" && kind != resetRecord {
				must(fmt.Errorf("%s is damaged", torn))
			}
			data = rest
			switch kind {
			case entryRecord:
				var e pb.Entry
				must(e.Unmarshal(body))
				kept := slices.IndexFunc(entries, func(old pb.Entry) bool { return old.Index+1 == e.Index }) + 1
				entries = append(entries[:kept], e)
				current.highest = max(current.highest, e.Index)
			case stateRecord:
				must(w.state.Unmarshal(body))
			case resetRecord:
				entries, torn = nil, ""
			default:
				log.Printf("ignoring the torn end of %s", path)
				torn = path
			}
		}
		w.segments = append(w.segments, current)
	}
	for len(entries) > 0 && entries[0].Index <= snapshot.Index {
		if entries[0].Index == snapshot.Index && entries[0].Term != snapshot.Term {
			return nil
		}
		entries = entries[1:]
	}
	if len(entries) > 0 && entries[0].Index != snapshot.Index+1 {
		must(fmt.Errorf("the snapshot ends at %d, but the log begins at %d", snapshot.Index, entries[0].Index))
	}
	return entries
}

// recover copies the live part of the log to a new segment, because what it has read may not be durable.
func (w *wal) recover(snapshot pb.SnapshotMetadata) []pb.Entry {
	entries := w.replay(snapshot)
	w.state.Commit = max(w.state.Commit, snapshot.Index)
	if w.state.Term < snapshot.Term {
		w.state.Term, w.state.Vote = snapshot.Term, raft.None
	}
	w.last = snapshot.Index + uint64(len(entries))
	if bug("recovery-deletes-first") {
		w.remove(len(w.segments))
	}
	data := appendRecord(nil, resetRecord, &snapshot)
	for i := range entries {
		data = appendRecord(data, entryRecord, &entries[i])
	}
	w.begin(data)
	w.remove(len(w.segments) - 1)
	return entries
}

// begin starts a new segment that holds the data and the hard state.
func (w *wal) begin(data []byte) {
	data = appendRecord(data, stateRecord, &w.state)
	w.number++
	w.size = len(data)
	path := fmt.Sprintf("wal/%08d.wal", w.number)
	writeAtomically(path, data)
	w.segments = append(w.segments, segment{path: path, highest: w.last})
	w.open()
}

func (w *wal) open() {
	_ = w.file.Close() // The file is nil at the first call. Later, the caller has synced it.
	var err error
	w.file, err = os.OpenFile(w.segments[len(w.segments)-1].path, os.O_WRONLY|os.O_APPEND, 0)
	must(err)
}

func (w *wal) remove(count int) {
	for _, old := range w.segments[:count] {
		must(os.Remove(old.path))
	}
	w.segments = w.segments[count:]
	syncPath("wal")
}

func (w *wal) compact(index uint64) {
	count := 0
	for count < len(w.segments)-1 && w.segments[count].highest <= index {
		count++
	}
	w.remove(count)
}

func (w *wal) write(data []byte) {
	if len(data) > 0 {
		_, err := w.file.Write(data)
		must(err)
		w.size += len(data)
	}
}

func (w *wal) sync() {
	err := w.file.Sync()
	if bug("fsync-error-ignored") && err != nil {
		return
	}
	must(err)
}

func (w *wal) reset(snapshot pb.SnapshotMetadata) {
	w.write(appendRecord(nil, resetRecord, &snapshot))
	w.sync()
	w.last = snapshot.Index
}

func (w *wal) save(state pb.HardState, entries []pb.Entry, durable bool) {
	var data []byte
	current := &w.segments[len(w.segments)-1]
	for i, e := range entries {
		if bug("suffix-not-truncated") && e.Index <= w.last {
			continue
		}
		data = appendRecord(data, entryRecord, &entries[i])
		w.last = e.Index
		current.highest = max(current.highest, e.Index)
	}
	if !raft.IsEmptyHardState(state) {
		w.state = state
		data = appendRecord(data, stateRecord, &state)
	}
	w.write(data)
	if durable {
		w.sync()
		if w.size > segmentBytes {
			w.begin(nil)
		}
	}
}
