package main

import (
	"bytes"
	"math/big"

	secp "github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

// The library's compact signatures begin with the recovery id plus this number. Ethereum's end with the bare id.
const recoveryOffset = 27

var (
	addresses [validatorCount][]byte
	powers    = map[string]*big.Int{} // by address
)

func init() {
	for id := range addresses {
		addresses[id] = addressOf(validatorKey(id).PubKey())
		powers[string(addresses[id])] = big.NewInt(1)
	}
}

func keccak(parts ...[]byte) []byte {
	hash := sha3.NewLegacyKeccak256()
	hash.Write(bytes.Join(parts, nil))
	return hash.Sum(nil)
}

// The keys follow from the validator's number, so they are for tests only.
func validatorKey(id int) *secp.PrivateKey {
	return secp.PrivKeyFromBytes(keccak([]byte{'v', byte(id)}))
}

func addressOf(key *secp.PublicKey) []byte { return keccak(key.SerializeUncompressed()[1:])[12:] }

func sign(id int, data []byte) []byte {
	compact := ecdsa.SignCompact(validatorKey(id), keccak(data), false)
	return append(compact[1:], compact[0]-recoveryOffset)
}

// recoverValidator returns the address of the validator that signed the data, or nil.
func recoverValidator(signature, data []byte) []byte {
	if len(signature) != 65 || signature[64] > 1 {
		return nil
	}
	key, _, err := ecdsa.RecoverCompact(append([]byte{signature[64] + recoveryOffset}, signature[:64]...), keccak(data))
	if err != nil || powers[string(addressOf(key))] == nil {
		return nil
	}
	return addressOf(key)
}

func isSignedBy(address, signature, data []byte) bool {
	return len(address) > 0 && bytes.Equal(recoverValidator(signature, data), address)
}
