package adapter

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"log"
)

const (
	wrapped   = "_value"     // the member for a message that is no object
	undecoded = "_undecoded" // the member for the bytes of a message on a link that does not decode
	loggedMax = 20
)

// Codec converts a message from its bytes to JSON, and back. [Typed] and the package protobuf make one.
//
// An error of Decode means that the bytes are no message. The first twenty such errors are logged.
type Codec struct {
	Decode func(data []byte, envelope Envelope) (json.RawMessage, error)
	Encode func(message json.RawMessage, envelope Envelope) ([]byte, error)
}

// Envelope is what stands around a message, in case its type depends on that. It is empty on a link.
type Envelope struct {
	Kind     string // the field `kind` of the frame's header; a number is in decimal digits
	Path     string // of an HTTP or gRPC call
	IsAnswer bool   // the message is the response to that call
}

// Typed returns the codec for messages of type M. Both functions get a *M.
//
// turncoat sees the messages as encoding/json writes them. Integers and bytes are exact, but unexported fields are
// hidden, and a field that is an interface needs an UnmarshalJSON.
func Typed[M any](unmarshal func([]byte, any) error, marshal func(any) ([]byte, error)) Codec {
	return Codec{
		Decode: func(data []byte, _ Envelope) (json.RawMessage, error) {
			value := new(M)
			if err := unmarshal(data, value); err != nil {
				return nil, err
			}
			return json.Marshal(value)
		},
		Encode: func(message json.RawMessage, _ Envelope) ([]byte, error) {
			value := new(M)
			if err := fromJSON(message, value); err != nil {
				return nil, err
			}
			return marshal(value)
		},
	}
}

// fromJSON does not round the numbers in fields of type any, as json.Unmarshal would.
func fromJSON(text []byte, value any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(value)
}

// toBase64 is needed because encoding/json writes a nil slice as null.
func toBase64(data []byte) string {
	return base64.StdEncoding.EncodeToString(data)
}

func (r request) envelope() Envelope {
	var kind string
	if json.Unmarshal(r.Kind, &kind) != nil {
		kind = string(r.Kind)
	}
	return Envelope{kind, r.Path, r.Answer == 1}
}

// decode returns an object, spelled as in an answer, or an error if the bytes are no message.
func (a *Adapter) decode(data []byte, envelope Envelope) (json.RawMessage, error) {
	var err error
	message := json.RawMessage(data)
	if a.Codec.Decode != nil {
		message, err = a.Codec.Decode(data, envelope)
	}
	if err == nil {
		message, err = json.Marshal(message)
	}
	if err == nil && message[0] != '{' {
		message, err = json.Marshal(answer{wrapped: message})
	}
	if err == nil {
		return message, nil
	}
	if a.logged++; a.logged <= loggedMax {
		log.Printf("%d bytes do not decode: %v", len(data), err)
	}
	return nil, err
}

// answerDecoding gives the reason for bytes that are no step, so that init can show it.
func (a *Adapter) answerDecoding(message json.RawMessage, err error) (answer, error) {
	if err == nil || a.Standard == nil {
		return answer{"message": message}, nil
	}
	return answer{"message": nil, "reason": err.Error()}, nil
}

// decodeOrWrap is for links, which must also carry what the decoder refuses.
func (a *Adapter) decodeOrWrap(data []byte) (message json.RawMessage) {
	_ = catchPanic(func() (err error) {
		message, err = a.decode(data, Envelope{})
		return err
	})
	if message == nil {
		message, _ = json.Marshal(answer{undecoded: toBase64(data)})
	}
	return message
}

func (a *Adapter) encode(message json.RawMessage, envelope Envelope) (data []byte, err error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(message, &members); err != nil {
		return nil, err
	}
	if len(members) == 1 && members[undecoded] != nil {
		err = json.Unmarshal(members[undecoded], &data)
		return data, err
	}
	if len(members) == 1 && members[wrapped] != nil {
		message = members[wrapped]
	}
	if a.Codec.Encode == nil {
		return message, nil
	}
	return a.Codec.Encode(message, envelope)
}
