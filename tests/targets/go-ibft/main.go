// A small validator: stock go-ibft on stock go-libp2p and gossipsub. It has the topics, key files, headers, signatures and log line
// of Polygon Edge, so that lua/protocols/polygon-edge.lua describes it. Its blocks are empty.
//
//	go-ibft keys           writes the homes net/node0 to net/node3
//	go-ibft ID [DEFECT]    runs one validator. With unchecked-seals it accepts any seal in a commit, and with unchecked-hashes any
//	                       hash beside a block
package main

import (
	"encoding/hex"
	"fmt"
	"log"
	"os"
	"path"
	"strconv"

	"github.com/0xPolygon/go-ibft/core"
	"github.com/libp2p/go-libp2p/core/crypto"
)

const validatorCount = 4

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func homeFile(id int, name string) string { return fmt.Sprintf("net/node%d/%s", id, name) }

func identityKey(id int) crypto.PrivKey {
	return must(crypto.UnmarshalSecp256k1PrivateKey(keccak([]byte{'i', byte(id)})))
}

func writeKey(name string, secret []byte) {
	check(os.MkdirAll(path.Dir(name), 0o700))
	check(os.WriteFile(name, []byte(hex.EncodeToString(secret)), 0o600))
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: go-ibft keys | ID [DEFECT]")
	}
	if os.Args[1] == "keys" {
		for id := 0; id < validatorCount; id++ {
			writeKey(homeFile(id, "consensus/validator.key"), validatorKey(id).Serialize())
			writeKey(homeFile(id, "libp2p/libp2p.key"), must(crypto.MarshalPrivateKey(identityKey(id))))
		}
		return
	}
	id := must(strconv.Atoi(os.Args[1]))
	blocks := openChain(homeFile(id, "blocks.jsonl"))
	peers := newNetwork(id, blocks)
	node := &backend{id: id, chain: blocks, defect: os.Args[len(os.Args)-1]}
	engine := core.NewIBFT(node, node, peers)
	peers.start(engine.AddMessage)
	for {
		engine.RunSequence(blocks.beginHeight())
		peers.announceHeight()
	}
}
