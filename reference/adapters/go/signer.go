package adapter

import "errors"

// Signed is what a signature is for.
type Signed struct {
	Bytes []byte // what `over` of the protocol file has returned
	Type  string // the name of the message's entry in `says`
}

// Share is one signature in an aggregate, and the replica under whose name it counts.
type Share struct {
	Node      int
	Signature []byte
}

// ErrUnknown is the error of a verifier that cannot tell whether a signature is right.
var ErrUnknown = errors.New("cannot tell whether the signature is right")

func answerSignature(signature []byte, err error) (answer, error) {
	return answer{"signature": toBase64(signature)}, err
}

func answerValidity(isValid bool, err error) (answer, error) {
	if errors.Is(err, ErrUnknown) {
		return answer{"valid": nil}, nil
	}
	return answer{"valid": isValid}, err
}
