// Package protobuf makes an adapter's codec from a type that protoc-gen-go has generated.
package protobuf

import (
	"encoding/json"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"turncoat/adapter"
)

// Codec returns the codec for messages of the example's type. Fields have the names of the .proto file. Bytes are in
// base64, and 64-bit integers are strings of digits, which turncoat accepts as views and sequence numbers.
func Codec(example proto.Message) adapter.Codec {
	return adapter.Codec{
		Decode: func(data []byte, _ adapter.Envelope) (json.RawMessage, error) {
			value := example.ProtoReflect().New().Interface()
			if err := proto.Unmarshal(data, value); err != nil {
				return nil, err
			}
			return protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(value)
		},
		Encode: func(message json.RawMessage, _ adapter.Envelope) ([]byte, error) {
			value := example.ProtoReflect().New().Interface()
			if err := protojson.Unmarshal(message, value); err != nil {
				return nil, err
			}
			return proto.MarshalOptions{Deterministic: true}.Marshal(value)
		},
	}
}
