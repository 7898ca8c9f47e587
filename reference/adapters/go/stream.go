package adapter

import (
	"encoding/json"
	"fmt"
	"reflect"
)

// Stream carries whole messages after the handshake. They pass through the adapter's [Codec]. Without a codec they
// must be JSON, as those of [Values] and [Variants] are.
type Stream struct {
	// Receive waits for the next message. It returns io.EOF if the node has ended its stream in good order. After any
	// other error the adapter hangs up.
	Receive func() ([]byte, error)
	// Send is called in another goroutine. An error fails this message.
	Send func([]byte) error
}

// Values returns the stream for a decoder and an encoder that keep state between messages, as those of gob do. Both
// functions get a *M. The remarks on JSON at [Typed] apply to every message, since each is encoded anew.
func Values[M any](decode, encode func(any) error) Stream {
	return Stream{
		Receive: func() ([]byte, error) {
			value := new(M)
			if err := decode(value); err != nil {
				return nil, err
			}
			return json.Marshal(value)
		},
		Send: func(message []byte) error {
			value := new(M)
			if err := fromJSON(message, value); err != nil {
				return err
			}
			return encode(value)
		},
	}
}

type variant struct {
	Type string          `json:"type"`
	Body json.RawMessage `json:"body"`
}

// Variants is [Values] for messages that are sent as interface values. Give it an example of each type, as you give it
// to gob.Register. turncoat sees {"type": "Prepare", "body": {…}}. It panics if two types have the same name.
func Variants(decode, encode func(any) error, examples ...any) Stream {
	types := map[string]reflect.Type{}
	for _, example := range examples {
		if types[nameType(example)] != nil {
			panic("two types have the name " + nameType(example))
		}
		types[nameType(example)] = reflect.TypeOf(example)
	}
	receive := func(into any) error {
		var value any
		if err := decode(&value); err != nil {
			return err
		}
		body, err := json.Marshal(value)
		*into.(*variant) = variant{nameType(value), body}
		return err
	}
	send := func(from any) error {
		message := from.(*variant)
		if types[message.Type] == nil {
			return fmt.Errorf("the examples of Variants lack the type %q", message.Type)
		}
		body := reflect.New(types[message.Type])
		if err := fromJSON(message.Body, body.Interface()); err != nil {
			return err
		}
		value := body.Elem().Interface()
		return encode(&value)
	}
	return Values[variant](receive, send)
}

func nameType(value any) string {
	t := reflect.TypeOf(value)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Name()
}
