package main

import "net"

// secure takes the place of transport.go in the replica that has no handshake.
func secure(conn net.Conn, _ int, _ bool) (net.Conn, error) {
	return conn, nil
}
