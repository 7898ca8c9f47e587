module smartbft

go 1.27

require (
	github.com/hyperledger-labs/SmartBFT v1.0.1
	go.uber.org/zap v1.27.1
	google.golang.org/protobuf v1.36.11
)

require (
	go.uber.org/multierr v1.11.0 // indirect
	golang.org/x/sync v0.20.0 // indirect
)
