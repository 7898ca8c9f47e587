// Messages behind a varint: on a stream of their own, or directly on Noise.
package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
)

var heard = make(chan string, 1024)

func writeMessages(w io.Writer, kinds []string) {
	var out []byte
	for _, kind := range kinds {
		body := makeBody(kind, 200)
		out = append(binary.AppendUvarint(out, uint64(len(body))), body...)
	}
	must(w.Write(out))
}

func readMessages(from io.ReadCloser) {
	defer from.Close()
	for r := bufio.NewReader(from); ; {
		size, err := binary.ReadUvarint(r)
		if err != nil {
			heard <- err.Error()
			return
		}
		body := make([]byte, size)
		must(io.ReadFull(r, body))
		heard <- readKind(body)
	}
}

func runBare(key crypto.PrivKey) {
	security, listener := must(noise.New(noise.ID, key, nil)), must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for {
			if conn, err := security.SecureInbound(ctx, must(listener.Accept()), ""); err == nil {
				readMessages(conn)
			}
		}
	}()
	fmt.Println(listener.Addr().(*net.TCPAddr).Port, must(peer.IDFromPrivateKey(key)))
	var conn net.Conn
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		answer := "done"
		switch words := strings.Fields(lines.Text()); words[0] {
		case "connect":
			parts := strings.Split(words[1], "/")
			conn = must(security.SecureOutbound(ctx, must(net.Dial("tcp", net.JoinHostPort(parts[2], parts[4]))), must(peer.Decode(parts[6]))))
		case "tell":
			writeMessages(conn, words[1:])
			conn.Close()
		case "hear":
			answer = <-heard
		}
		fmt.Println(answer)
	}
}
