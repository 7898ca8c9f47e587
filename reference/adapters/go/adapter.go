// Package adapter makes an adapter for turncoat from your program's own types, signer and transport:
//
//	func main() {
//		adapter.Serve(adapter.Adapter{Codec: adapter.Typed[Message](cbor.Unmarshal, cbor.Marshal)})
//	}
//
// With [Standard], your code also says what each message means.
//
// A request for a part that you have not given is answered with an error. So is a request on which your code panics,
// unless it does so in a goroutine that it has started itself.
package adapter

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"os"
)

const (
	messageBytesMax = 64 << 20 // the longest message that turncoat reads
	lineBytesMax    = 8 * messageBytesMax
)

// Adapter has the parts that your protocol needs. Leave the others out.
type Adapter struct {
	// Standard is for form = "standard". It replaces all other parts but Link.
	Standard *Standard

	// Codec is for schema = adapter {}, and for the messages of Link.
	Codec Codec
	// Link is for link = adapter {}.
	Link Link

	// Sign signs in the name of a replica, for sign = adapter {}.
	Sign func(node int, signed Signed) ([]byte, error)
	// Verify returns false for a wrong or malformed signature, and [ErrUnknown] if it cannot tell.
	Verify func(node int, signed Signed, signature []byte) (bool, error)
	// SignAsStranger signs with a key that is no replica's, for stranger = true.
	SignAsStranger func(signed Signed) ([]byte, error)
	// Aggregate is for aggregate = true. It must combine the shares even if they are too few, repeated or wrong,
	// because probes need such certificates.
	Aggregate func(shares []Share, signed Signed) ([]byte, error)
	// VerifyCertificate is Verify for an aggregate. The signers are nil if the certificate does not name them.
	VerifyCertificate func(signers []int, signed Signed, signature []byte) (bool, error)

	connections map[uint64][2]*end // the first end faces the node that dialled
	logged      int                // errors of the decoder
}

type request struct {
	Op, Type, Path         string
	Bytes, Signature       []byte
	Message, Kind          json.RawMessage
	Connection, Stream     uint64
	Node, From, To, Answer int
	Replicas               int
	Signers                []int
	Shares                 []Share
}

type answer map[string]any

// Serve answers the requests on standard input until it ends, and exits if it cannot read or write. It sets os.Stdout
// to standard error, so that whatever your code prints goes to turncoat's adapter.log.
func Serve(a Adapter) {
	output := os.Stdout
	os.Stdout = os.Stderr
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, lineBytesMax)
	for lines.Scan() {
		if _, err := output.Write(a.Answer(lines.Bytes())); err != nil {
			log.Fatalf("cannot write an answer: %v", err)
		}
	}
	if err := lines.Err(); err != nil {
		log.Fatalf("cannot read a request: %v", err)
	}
}

// Answer returns the line that answers one request, with its newline. This is for tests, or for a loop of your own.
// A process must make only one call at a time.
func (a *Adapter) Answer(line []byte) []byte {
	var text []byte
	err := catchPanic(func() error {
		var r request
		if err := json.Unmarshal(line, &r); err != nil {
			return err
		}
		result, err := a.dispatch(r)
		if err == nil {
			text, err = json.Marshal(result)
		}
		return err
	})
	if err != nil {
		// turncoat takes an empty text for no error.
		text, _ = json.Marshal(answer{"error": cmp.Or(err.Error(), "an error without a text")})
	}
	return append(text, '\n')
}

func (a *Adapter) dispatch(r request) (answer, error) {
	signed := Signed{r.Bytes, r.Type}
	switch {
	case r.Op == "start":
		return a.start(r.Replicas)
	case r.Op == "decode" && a.Codec.Decode != nil:
		return a.answerDecoding(a.decode(r.Bytes, r.envelope()))
	case r.Op == "encode" && a.Codec.Encode != nil:
		data, err := a.encode(r.Message, r.envelope())
		return answer{"bytes": toBase64(data)}, err
	case r.Op == "open" && a.Link != nil:
		return a.open(r)
	case r.Op == "read" && a.Link != nil:
		return a.read(r)
	case r.Op == "write" && a.Link != nil:
		return a.write(r)
	case r.Op == "close" && a.Link != nil:
		return answer{}, a.close(r.Connection)
	case r.Op == "sign" && a.Sign != nil:
		return answerSignature(a.Sign(r.Node, signed))
	case r.Op == "sign_as_stranger" && a.SignAsStranger != nil:
		return answerSignature(a.SignAsStranger(signed))
	case r.Op == "aggregate" && a.Aggregate != nil:
		return answerSignature(a.Aggregate(r.Shares, signed))
	case r.Op == "verify" && a.Verify != nil:
		return answerValidity(a.Verify(r.Node, signed, r.Signature))
	case r.Op == "verify_certificate" && a.VerifyCertificate != nil:
		return answerValidity(a.VerifyCertificate(r.Signers, signed, r.Signature))
	}
	return nil, fmt.Errorf("this adapter has no function for %q", r.Op)
}

func (a *Adapter) start(replicas int) (answer, error) {
	result := answer{"handshakes": a.Link != nil}
	if a.Standard == nil {
		return result, nil
	}
	result["form"], result["preset"] = "standard", a.Standard.Preset
	return result, a.Standard.install(a, replicas)
}

func catchPanic(work func() error) (err error) {
	defer func() {
		if why := recover(); why != nil {
			err = fmt.Errorf("panic: %v", why)
			log.Print(err)
		}
	}()
	return work()
}
