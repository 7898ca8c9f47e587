package protobuf_test

import (
	"fmt"

	"google.golang.org/protobuf/types/descriptorpb"

	"turncoat/adapter"
	"turncoat/adapter/protobuf"
)

func ExampleCodec() {
	a := adapter.Adapter{Codec: protobuf.Codec(&descriptorpb.UninterpretedOption{})}
	fmt.Printf("%s", a.Answer([]byte(`{"op":"decode","bytes":"IP///////////wE6Af8="}`)))
	fmt.Printf("%s", a.Answer([]byte(`{"op":"encode",
		"message":{"positive_int_value":18446744073709551615,"string_value":"/w=="}}`)))
	// Output:
	// {"message":{"name":[],"positive_int_value":"18446744073709551615","string_value":"/w=="}}
	// {"bytes":"IP///////////wE6Af8="}
}
