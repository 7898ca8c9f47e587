package adapter

import (
	"bufio"
	"bytes"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"testing"
)

// expect makes a request, and checks that its answer has this part. Both are written with ' for ".
func expect(t *testing.T, a *Adapter, request, part string) {
	t.Helper()
	quote := strings.NewReplacer("'", `"`).Replace
	if found := string(a.Answer([]byte(quote(request)))); !strings.Contains(found, quote(part)) {
		t.Fatalf("%s: expected %s, found %s", request, part, found)
	}
}

func quoted(data string) string { return "'" + toBase64([]byte(data)) + "'" }

func read(stream int, data string) string {
	return fmt.Sprintf("{'op':'read','connection':3,'stream':%d,'bytes':%s}", stream, quoted(data))
}

func write(message string) string {
	return "{'op':'write','connection':3,'stream':6,'message':" + message + "}"
}

const (
	opening  = "{'op':'open','connection':3,'stream':6,'from':2,'to':1}"
	closing  = "{'op':'close','connection':3,'stream':6}"
	voteJSON = `{"View":18446744073709551615,"Time":-9223372036854775808,"Block":"AP8="}`
)

type Ballot struct {
	View  uint64
	Time  int64
	Block []byte
}

func TestIntegersAndBytesSurvive(t *testing.T) {
	a := &Adapter{Codec: Typed[Ballot](json.Unmarshal, json.Marshal)}
	expect(t, a, "{'op':'decode','bytes':"+quoted(voteJSON)+"}", voteJSON)
	expect(t, a, "{'op':'encode','message':"+voteJSON+"}", quoted(voteJSON))
	expect(t, a, "{'op':'decode','bytes':''}", "{'message':null}")
}

func TestTheDecoderGetsTheEnvelope(t *testing.T) {
	a := &Adapter{Codec: Codec{Decode: func(_ []byte, e Envelope) (json.RawMessage, error) { return json.Marshal(e) }}}
	expect(t, a, "{'op':'decode','kind':5,'path':'/vote','answer':1}", "{'Kind':'5','Path':'/vote','IsAnswer':true}")
	expect(t, a, "{'op':'decode','kind':'ping'}", "{'Kind':'ping','Path':'','IsAnswer':false}")
}

func TestMissingPartsAndMalformedRequestsAreErrors(t *testing.T) {
	expect(t, &Adapter{}, "{'op':'start'}", "{'handshakes':false}")
	const ops = "decode encode open read write sign verify sign_as_stranger aggregate verify_certificate new"
	for op := range strings.FieldsSeq(ops) {
		expect(t, &Adapter{}, "{'op':'"+op+"'}", "{'error':'this adapter has no ")
	}
	for _, line := range []string{"\xff", "[]", read(6, "")} {
		expect(t, linked(), line, "{'error':")
	}
}

func TestSignersGetTheirArguments(t *testing.T) {
	a := &Adapter{
		Sign:           func(node int, s Signed) ([]byte, error) { return fmt.Append(nil, node, s), nil },
		SignAsStranger: func(Signed) ([]byte, error) { return nil, nil },
		Aggregate:      func(shares []Share, _ Signed) ([]byte, error) { return fmt.Append(nil, shares), nil },
		Verify:         func(node int, _ Signed, signature []byte) (bool, error) { return int(signature[0]) == node, nil },
		VerifyCertificate: func(signers []int, _ Signed, _ []byte) (bool, error) {
			if signers == nil {
				return false, ErrUnknown
			}
			return len(signers) == 2, nil
		},
	}
	expect(t, a, "{'op':'sign','node':2,'type':'Ballot','bytes':'CQ=='}", quoted("2 {[9] Ballot}"))
	expect(t, a, "{'op':'sign_as_stranger'}", "{'signature':''}")
	expect(t, a, "{'op':'aggregate','shares':[{'node':3,'signature':'CQ=='}]}", quoted("[{3 [9]}]"))
	expect(t, a, "{'op':'verify','node':9,'signature':'CQ=='}", "{'valid':true}")
	expect(t, a, "{'op':'verify_certificate','signers':[]}", "{'valid':false}")
	expect(t, a, "{'op':'verify_certificate'}", "{'valid':null}")
}

// pump copies bytes in a goroutine of its own, which often yields and makes system calls and garbage.
func pump(to io.WriteCloser, from io.Reader) {
	defer to.Close()
	for {
		data := make([]byte, 1<<16)
		if _, err := from.Read(data[:1]); err != nil {
			return
		}
		runtime.Gosched()
		_, _ = os.Stat(".")
		_, _ = to.Write(data[:1])
	}
}

// greet is a transport with its own goroutines. The listener sends its number, and each message is a line.
func greet(outer net.Conn, role Role) (Stream, error) {
	if role.Me >= 4 {
		panic("no key")
	}
	conn, inner := net.Pipe()
	go pump(inner, outer)
	go pump(outer, inner)
	reader := bufio.NewReader(conn)
	if !role.Dials {
		fmt.Fprint(conn, role.Me)
	} else if first, _ := reader.ReadByte(); int(first-'0') != role.Peer {
		fmt.Fprint(conn, "no")
		return Stream{}, errors.New("wrong greeting")
	}
	send := func(message []byte) error {
		_, err := conn.Write(message)
		return err
	}
	return Stream{func() ([]byte, error) { return reader.ReadSlice('\n') }, send}, nil
}

func linked() *Adapter {
	unmarshal := func(data []byte, value any) error {
		if data[0] == '!' {
			panic("boom")
		}
		return json.Unmarshal(data, value)
	}
	return &Adapter{Link: greet, Codec: Typed[int](unmarshal, json.Marshal)}
}

func TestAnswersAwaitTheGoroutinesOfATransport(t *testing.T) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt) // this starts a goroutine that stays in a system call
	signal.Stop(signals)
	a, before := linked(), runtime.NumGoroutine()
	for range 100 {
		expect(t, a, opening, "{'bytes':'','pending':true,'reply':"+quoted("1")+"}")
		expect(t, a, read(7, "1"), "'pending':false")
		expect(t, a, read(6, " 4"), "'messages':[]")
		expect(t, a, read(6, "2\n7\n"), "'messages':[{'_value':42},{'_value':7}]")
		expect(t, a, write("{'_value':43}"), quoted("43"))
		expect(t, a, write("{'_value':42}"), quoted(" 42\n"))
		expect(t, a, closing, "{}")
	}
	if left := runtime.NumGoroutine() - before; left > 0 {
		t.Fatalf("%d goroutines are left", left)
	}
}

func TestTheAdapterOutlivesPanicsAndFailedHandshakes(t *testing.T) {
	a := linked()
	expect(t, a, "{'op':'decode','bytes':"+quoted("!")+"}", "{'error':'panic: boom'}")
	expect(t, a, "{'op':'open','connection':3,'from':128,'to':1}", "'error':'as node 128 towards node 1: panic: no key'")
	expect(t, a, closing, "{}")
	expect(t, a, opening, "'pending':true")
	expect(t, a, read(6, "!\n"), "[{'_undecoded':"+quoted("!\n")+"}]")
	expect(t, a, "{'op':'encode','message':{'_undecoded':'IQ=='}}", "{'bytes':'IQ=='}")
	expect(t, a, read(7, "3"), "'hang_up':'as node 2 towards node 1: wrong greeting','messages':[],'pending':true,"+
		"'reply':"+quoted("no"))
	expect(t, a, closing, "{}")
}

func TestGobStaysValidAfterADrop(t *testing.T) {
	gob.Register(Ballot{})
	encode := func(values ...any) string {
		var wire bytes.Buffer
		encoder := gob.NewEncoder(&wire)
		for _, value := range values {
			if err := encoder.Encode(&value); err != nil {
				t.Fatal(err)
			}
		}
		return wire.String()
	}
	a := &Adapter{Link: func(conn net.Conn, _ Role) (Stream, error) {
		return Variants(gob.NewDecoder(conn).Decode, gob.NewEncoder(conn).Encode, Ballot{}), nil
	}}
	vote, message := Ballot{math.MaxUint64, math.MinInt64, []byte{0, 255}}, "{'type':'Ballot','body':"+voteJSON+"}"
	expect(t, a, opening, "'pending':false")
	expect(t, a, read(6, encode(Ballot{}, vote)), "},"+message+"]")
	expect(t, a, write("{'type':'Other'}"), "{'error':'the examples")
	expect(t, a, write(message), quoted(encode(vote)))
	expect(t, a, closing, "{}")
}
