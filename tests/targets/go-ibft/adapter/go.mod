module adapter

go 1.27

require (
	github.com/0xPolygon/go-ibft v0.4.1-0.20230717081138-628065cf23b6
	github.com/decred/dcrd/dcrec/secp256k1/v4 v4.2.0
	github.com/umbracle/fastrlp v0.1.1-0.20230504065717-58a1b8a9929d
	golang.org/x/crypto v0.14.0
	google.golang.org/protobuf v1.36.12
	turncoat/adapter v0.0.0-00010101000000-000000000000
)

require (
	github.com/golang/protobuf v1.5.0 // indirect
	github.com/google/gofuzz v1.2.0 // indirect
	golang.org/x/sys v0.13.0 // indirect
)

replace turncoat/adapter => ../../../../reference/adapters/go
