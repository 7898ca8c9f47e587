package main

// Stands for the transport of your program. It knows no adapter.

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
	"time"
)

// makeIdentity derives a node's certificate from the variable SECRET. Such keys are for tests only.
func makeIdentity(node int) (identity tls.Certificate, err error) {
	seed := sha256.Sum256(fmt.Append(nil, os.Getenv("SECRET"), node))
	key := ed25519.NewKeyFromSeed(seed[:])
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"node"}, NotAfter: time.Unix(1<<33, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return identity, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// secure makes the handshake. The listener sends its number, and then proves by TLS that it has that node's key.
func secure(conn net.Conn, me int, dials bool) (_ net.Conn, err error) {
	listener := []byte{byte(me)}
	if dials {
		_, err = io.ReadFull(conn, listener)
	} else {
		_, err = conn.Write(listener)
	}
	if err != nil {
		return nil, err
	}
	identity, err := makeIdentity(int(listener[0]))
	if err != nil {
		return nil, err
	}
	if !dials {
		server := tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{identity}})
		return server, server.Handshake()
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(identity.Leaf)
	client := tls.Client(conn, &tls.Config{RootCAs: trusted, ServerName: "node"})
	return client, client.Handshake()
}
