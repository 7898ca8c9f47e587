package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"time"
)

// name is that of a node's files, and in its certificate.
func name(id uint64) string {
	if id == 0 {
		return "client"
	}
	return fmt.Sprintf("replica-%d", id)
}

// deriveKey returns the key of this name. Keys are no secret: they are the same in every build, so that a stored run
// repeats.
func deriveKey(name string) (*ecdsa.PrivateKey, error) {
	scalar := sha256.Sum256([]byte(name))
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar[:])
}

// makeKeys writes ca.pem, and for the client and each replica NAME.key, an ECDSA key on P-256, and NAME.pem, its
// certificate.
func makeKeys(directory string, replicas uint64) error {
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return err
	}
	authority := &x509.Certificate{
		SerialNumber:          big.NewInt(1000),
		Subject:               pkix.Name{CommonName: "authority"},
		NotAfter:              time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC),
		KeyUsage:              x509.KeyUsageCertSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
	authorityKey, err := deriveKey("authority")
	if err != nil {
		return err
	}
	if err := writeCertificate(filepath.Join(directory, "ca.pem"), authority, authority, authorityKey, authorityKey); err != nil {
		return err
	}
	for id := range replicas + 1 {
		key, err := deriveKey(name(id))
		if err != nil {
			return err
		}
		encoded, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		if err := writePEM(filepath.Join(directory, name(id)+".key"), "PRIVATE KEY", encoded, 0o600); err != nil {
			return err
		}
		certificate := &x509.Certificate{
			SerialNumber: new(big.Int).SetUint64(id),
			Subject:      pkix.Name{CommonName: name(id)},
			DNSNames:     []string{name(id)},
			NotAfter:     authority.NotAfter,
			KeyUsage:     x509.KeyUsageDigitalSignature,
			ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		}
		if err := writeCertificate(filepath.Join(directory, name(id)+".pem"), certificate, authority, key, authorityKey); err != nil {
			return err
		}
	}
	return nil
}

func writeCertificate(path string, certificate, issuer *x509.Certificate, key, issuerKey *ecdsa.PrivateKey) error {
	encoded, err := x509.CreateCertificate(nil, certificate, issuer, &key.PublicKey, issuerKey) // nil: signs by RFC 6979
	if err != nil {
		return err
	}
	return writePEM(path, "CERTIFICATE", encoded, 0o644)
}

func writePEM(path, kind string, encoded []byte, mode os.FileMode) error {
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: encoded}), mode)
}

// keys are a node's own key, and the public ones of all replicas, from their certificates.
type keys struct {
	own         tls.Certificate
	authorities *x509.CertPool
	public      []*ecdsa.PublicKey
}

func readKeys(directory string, self uint64, replicas int) (*keys, error) {
	k := &keys{authorities: x509.NewCertPool()}
	authority, err := os.ReadFile(filepath.Join(directory, "ca.pem"))
	if err != nil {
		return nil, err
	}
	k.authorities.AppendCertsFromPEM(authority)
	for id := uint64(1); id <= uint64(replicas); id++ {
		text, err := os.ReadFile(filepath.Join(directory, name(id)+".pem"))
		if err != nil {
			return nil, err
		}
		block, _ := pem.Decode(text)
		if block == nil {
			return nil, fmt.Errorf("%s of %s is no PEM file", name(id)+".pem", directory)
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		k.public = append(k.public, certificate.PublicKey.(*ecdsa.PublicKey))
	}
	own := filepath.Join(directory, name(self))
	k.own, err = tls.LoadX509KeyPair(own+".pem", own+".key")
	return k, err
}

// sign returns the ASN.1 signature over the message's SHA-256.
func (k *keys) sign(message []byte) ([]byte, error) {
	digest := sha256.Sum256(message)
	return ecdsa.SignASN1(rand.Reader, k.own.PrivateKey.(*ecdsa.PrivateKey), digest[:])
}

func (k *keys) verify(id uint64, message, signature []byte) bool {
	digest := sha256.Sum256(message)
	return id >= 1 && id <= uint64(len(k.public)) && ecdsa.VerifyASN1(k.public[id-1], digest[:], signature)
}

// tlsConfig is for both sides of a connection: each shows its certificate. peer matters to the one that dials.
func (k *keys) tlsConfig(peer uint64) *tls.Config {
	return &tls.Config{
		Certificates: []tls.Certificate{k.own},
		RootCAs:      k.authorities,
		ClientCAs:    k.authorities,
		ClientAuth:   tls.RequireAndVerifyClientCert,
		ServerName:   name(peer),
	}
}
