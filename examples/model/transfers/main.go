// A model of transfers between eight accounts, which takes its questions in batches:
//
//	go build && assay check --model-command ./transfers history.jsonl
package main

import (
	"bufio"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"log"
	"os"
)

type Accounts [8]int

// A Call is a read, which returns all balances, or a transfer, which returns whether the money sufficed.
type Call struct {
	ID     int    `json:"id"`
	F      string `json:"f"`
	Value  [3]int `json:"value"` // From, to and amount
	Type   string `json:"type"`
	Result Result `json:"result"`
}

type Result struct {
	Balances Accounts
	Moved    bool
}

func (result *Result) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	if in.PeekKind() == '[' {
		return json.UnmarshalDecode(in, &result.Balances)
	}
	return json.UnmarshalDecode(in, &result.Moved)
}

type Batch struct {
	New   []Call   `json:"new"`
	Calls []int    `json:"calls"`
	After []int    `json:"after"`
	State Accounts `json:"state"`
}

type Answer struct {
	Ok    bool      `json:"ok"`
	State *Accounts `json:"state,omitzero"`
}

func step(accounts Accounts, call Call) Answer {
	if call.F == "read" {
		return Answer{Ok: call.Result.Balances == accounts}
	}
	from, to, amount := call.Value[0], call.Value[1], call.Value[2]
	moves := accounts[from] >= amount
	if call.Type == "ok" && call.Result.Moved != moves {
		return Answer{}
	}
	if moves {
		accounts[from] -= amount
		accounts[to] += amount
	}
	return Answer{true, &accounts}
}

func main() {
	fmt.Println(`{"initial": [100,100,100,100,100,100,100,100], "reads": ["read"], "batches": true}`)
	in, out := jsontext.NewDecoder(bufio.NewReader(os.Stdin)), jsontext.NewEncoder(os.Stdout)
	calls := map[int]Call{}
	var batch Batch
	var answers []Answer
	var states []Accounts
	for {
		if err := json.UnmarshalDecode(in, &batch); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		for _, call := range batch.New {
			calls[call.ID] = call
		}
		answers, states = answers[:0], append(states[:0], batch.State)
		for i, id := range batch.Calls {
			state := states[batch.After[i]]
			answer := step(state, calls[id])
			if answer.State != nil {
				state = *answer.State
			}
			answers, states = append(answers, answer), append(states, state)
		}
		if err := json.MarshalEncode(out, answers); err != nil {
			log.Fatal(err)
		}
	}
}
