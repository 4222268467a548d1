package main

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
)

// A command is a log entry. Its origin has stopped waiting for all commands below Floor.
type command struct {
	Origin     string
	Seq, Floor uint64
	F, Key     string
	Value      json.RawMessage `json:",omitempty"`
}

type session struct {
	Floor   uint64
	Results map[uint64]bool
}

type state struct {
	Data     map[string]int64
	Sessions map[string]*session
}

func newState() state {
	return state{Data: map[string]int64{}, Sessions: map[string]*session{}}
}

// apply executes a command at most once. It returns false for a mismatch.
func (s *state) apply(c command) bool {
	origin := s.Sessions[c.Origin]
	if origin == nil {
		origin = &session{Results: map[uint64]bool{}}
		s.Sessions[c.Origin] = origin
	}
	if result, seen := origin.Results[c.Seq]; seen || c.Seq < origin.Floor {
		return result || !seen
	}
	origin.Floor = max(origin.Floor, c.Floor)
	maps.DeleteFunc(origin.Results, func(seq uint64, _ bool) bool { return seq < origin.Floor })
	result := true
	var value int64
	switch c.F {
	case "put", "write":
		must(json.Unmarshal(c.Value, &value))
		s.Data[c.Key] = value
	case "add":
		must(json.Unmarshal(c.Value, &value))
		s.Data[c.Key] += value
	case "delete":
		delete(s.Data, c.Key)
	case "cas":
		var pair [2]*int64
		must(json.Unmarshal(c.Value, &pair))
		old, found := s.Data[c.Key]
		result = found == (pair[0] != nil) && (!found || old == *pair[0])
		if result {
			s.Data[c.Key] = *pair[1]
		}
	}
	origin.Results[c.Seq] = result
	return result
}

func (s *state) read(r request) any {
	value, found := s.Data[r.Key]
	switch {
	case r.F == "digest":
		return fmt.Sprint(crc32.ChecksumIEEE(encode(s.Data)))
	case r.F == "exists":
		return found
	case found:
		return value
	}
	return nil
}

func (s *state) clone() state {
	c := state{Data: maps.Clone(s.Data), Sessions: map[string]*session{}}
	for name, origin := range s.Sessions {
		c.Sessions[name] = &session{Floor: origin.Floor, Results: maps.Clone(origin.Results)}
	}
	if bug("snapshot-of-live-state") {
		c.Data = s.Data
	}
	return c
}

func (s *state) restore(data []byte) {
	next := newState()
	must(json.Unmarshal(data, &next))
	if bug("restore-merges") {
		maps.Copy(s.Data, next.Data)
		next.Data = s.Data
	}
	*s = next
}

func encode(value any) []byte {
	data, err := json.Marshal(value)
	must(err)
	return data
}
