module smartbft

go 1.27

require (
	github.com/SmartBFT-Go/consensus v0.3.0
	github.com/golang/protobuf v1.5.4
	go.uber.org/zap v1.27.1
)

require (
	github.com/pkg/errors v0.8.1 // indirect
	go.uber.org/multierr v1.11.0 // indirect
	golang.org/x/sync v0.20.0 // indirect
	google.golang.org/protobuf v1.36.11 // indirect
)
