// submit sends signed transactions, by default ten a second, each to all four orderers, as the administrator of Org1.
package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/hyperledger/fabric-lib-go/bccsp/utils"
	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	"github.com/hyperledger/fabric/protoutil"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
)

const organisations = "crypto/ordererOrganizations/"
const home = organisations + "org1.test/users/Admin@org1.test/"

func check[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type administrator struct {
	certificate []byte
	key         *ecdsa.PrivateKey
}

func (a administrator) Serialize() ([]byte, error) {
	return proto.Marshal(&msp.SerializedIdentity{Mspid: "Org1", IdBytes: a.certificate})
}

func (a administrator) Sign(text []byte) ([]byte, error) {
	digest := sha256.Sum256(text)
	return utils.SignatureToLowS(&a.key.PublicKey, check(ecdsa.SignASN1(rand.Reader, a.key, digest[:])))
}

// broadcast sends what comes on the queue, on a new stream whenever one breaks.
func broadcast(address string, config *tls.Config, queue <-chan *common.Envelope) {
	retry := backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1, MaxDelay: time.Second}
	service := orderer.NewAtomicBroadcastClient(check(grpc.NewClient("passthrough:///"+address, grpc.WithNoProxy(),
		grpc.WithTransportCredentials(credentials.NewTLS(config)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: 5 * time.Second}))))
	for range time.Tick(200 * time.Millisecond) {
		ctx, cancel := context.WithCancel(context.Background())
		if stream, err := service.Broadcast(ctx); err == nil {
			go func() {
				for _, err := stream.Recv(); err == nil; _, err = stream.Recv() {
				}
			}()
			for stream.Send(<-queue) == nil {
			}
		}
		cancel()
	}
}

func main() {
	interval := flag.Duration("interval", 100*time.Millisecond, "the time between two transactions")
	flag.Parse()
	block, _ := pem.Decode(check(os.ReadFile(home + "msp/keystore/priv_sk")))
	signer := administrator{check(os.ReadFile(home + "msp/signcerts/Admin@org1.test-cert.pem")),
		check(x509.ParsePKCS8PrivateKey(block.Bytes)).(*ecdsa.PrivateKey)}
	config := &tls.Config{RootCAs: x509.NewCertPool(),
		Certificates: []tls.Certificate{check(tls.LoadX509KeyPair(home+"tls/client.crt", home+"tls/client.key"))}}
	var queues []chan *common.Envelope
	for id := range 4 {
		domain := fmt.Sprintf("org%d.test", id/2+1)
		config.RootCAs.AppendCertsFromPEM(check(os.ReadFile(organisations + domain + "/tlsca/tlsca." + domain + "-cert.pem")))
		queues = append(queues, make(chan *common.Envelope, 4))
	}
	for id, queue := range queues {
		go broadcast(fmt.Sprintf("orderer%d.org%d.test:7050", id, id/2+1), config, queue)
	}
	// An orderer dials at its first message, a heartbeat, and loses what it sends until the link is up.
	time.Sleep(2 * time.Second)
	for now := range time.Tick(*interval) {
		transaction := check(protoutil.CreateSignedEnvelope(common.HeaderType_ENDORSER_TRANSACTION, "test", signer,
			&common.Metadata{Value: []byte(now.String())}, 0, 0))
		for _, queue := range queues {
			select {
			case queue <- transaction:
			default:
			}
		}
	}
}
