// The adapter of the cluster with a handshake, in the standard form. The protocol has no views and no signatures.
package main

import (
	"crypto/sha256"
	"encoding/gob"
	"encoding/json"
	"net"

	"turncoat/adapter"
)

var kinds = map[string]adapter.Kind{
	"Request": adapter.Request, "Proposal": adapter.Propose, "Prepare": adapter.Prepare, "Commit": adapter.Commit,
	"Status": adapter.Fetch, "Decided": adapter.Sync,
}

// message is the JSON of adapter.Variants, with the fields of all types.
type message struct {
	Type string
	Body struct {
		Slot
		Command []byte
	}
}

func describe(data []byte, _ adapter.Envelope) (adapter.Step, error) {
	var m message
	err := json.Unmarshal(data, &m)
	s := adapter.Step{Kind: kinds[m.Type], Payload: m.Body.Command}
	if s.Kind == adapter.Request || s.Kind == adapter.Propose {
		m.Body.Digest = sha256.Sum256(m.Body.Command)
	}
	if s.Kind != adapter.Request {
		s.Sequence, s.Signer = &m.Body.Seq, &m.Body.From
	}
	s.Value = m.Body.Digest[:]
	return s, err
}

func build(s adapter.Step) ([]byte, error) {
	var m message
	for name, kind := range kinds {
		if kind == s.Kind {
			m.Type = name
		}
	}
	if s.Kind != adapter.Request {
		m.Body.Seq, m.Body.From = *s.Sequence, *s.Signer
	}
	copy(m.Body.Digest[:], s.Value)
	m.Body.Command = s.Payload
	return json.Marshal(m)
}

func main() {
	types := []any{Request{}, Proposal{}, Prepare{}, Commit{}, Status{}, Decided{}}
	for _, example := range types {
		gob.Register(example)
	}
	adapter.Serve(adapter.Adapter{
		Standard: &adapter.Standard{Preset: "pbft", Describe: describe, Build: build},
		Link: func(conn net.Conn, role adapter.Role) (adapter.Stream, error) {
			conn, err := secure(conn, role.Me, role.Dials)
			if err != nil {
				return adapter.Stream{}, err
			}
			return adapter.Variants(gob.NewDecoder(conn).Decode, gob.NewEncoder(conn).Encode, types...), nil
		},
	})
}
