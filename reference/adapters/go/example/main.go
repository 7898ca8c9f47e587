// An adapter for link = adapter {}: gob inside TLS, after a greeting of the listener. The other files of this folder
// stand for your program.
package main

import (
	"encoding/gob"
	"net"

	"turncoat/adapter"
)

func main() {
	types := []any{Request{}, Proposal{}, Prepare{}, Commit{}, Status{}, Decided{}}
	for _, example := range types {
		gob.Register(example)
	}
	adapter.Serve(adapter.Adapter{Link: func(conn net.Conn, role adapter.Role) (adapter.Stream, error) {
		conn, err := secure(conn, role.Me, role.Dials)
		if err != nil {
			return adapter.Stream{}, err
		}
		return adapter.Variants(gob.NewDecoder(conn).Decode, gob.NewEncoder(conn).Encode, types...), nil
	}})
}
