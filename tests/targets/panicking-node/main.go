// A CometBFT node with one reactor more, as chains add their own. Its nodes greet each new peer after a while.
//
// With TARGET_BUG=panic in the environment, a node panics at the first greeting it receives. CometBFT recovers that, logs
// "MConnection panicked" and closes the connection; the peers dial again.
//
// With TARGET_BUG=evidence, its application fails on a block with evidence, which halts the node.
package main

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	abci "github.com/cometbft/cometbft/abci/types"
	"github.com/cometbft/cometbft/cmd/cometbft/commands"
	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/libs/cli"
	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/node"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/proxy"
)

const (
	greetingChannel = byte(0x70)
	greetingDelay   = 8 * time.Second
)

type greeter struct {
	p2p.BaseReactor
	panicOnce sync.Once
}

func (*greeter) GetChannels() []*p2p.ChannelDescriptor {
	return []*p2p.ChannelDescriptor{{ID: greetingChannel, Priority: 1, MessageType: &types.PartSetHeader{}}}
}

func (*greeter) AddPeer(peer p2p.Peer) {
	time.AfterFunc(greetingDelay, func() {
		peer.TrySend(p2p.Envelope{ChannelID: greetingChannel, Message: &types.PartSetHeader{Total: 1}})
	})
}

func (g *greeter) Receive(p2p.Envelope) {
	if os.Getenv("TARGET_BUG") == "panic" {
		g.panicOnce.Do(func() { panic("greeted") })
	}
}

type failingApplication struct {
	abci.BaseApplication
}

func (a failingApplication) FinalizeBlock(ctx context.Context, block *abci.RequestFinalizeBlock) (*abci.ResponseFinalizeBlock, error) {
	if len(block.Misbehavior) > 0 {
		return nil, errors.New("this application cannot process evidence")
	}
	return a.BaseApplication.FinalizeBlock(ctx, block)
}

func chooseApplication(c *config.Config) proxy.ClientCreator {
	if os.Getenv("TARGET_BUG") == "evidence" {
		return proxy.NewLocalClientCreator(failingApplication{})
	}
	return proxy.DefaultClientCreator(c.ProxyApp, c.ABCI, c.DBDir())
}

func newNode(c *config.Config, logger log.Logger) (*node.Node, error) {
	key, err := p2p.LoadNodeKey(c.NodeKeyFile())
	if err != nil {
		return nil, err
	}
	g := &greeter{}
	g.BaseReactor = *p2p.NewBaseReactor("Greeter", g)
	return node.NewNode(c, privval.LoadFilePV(c.PrivValidatorKeyFile(), c.PrivValidatorStateFile()), key,
		chooseApplication(c), node.DefaultGenesisDocProviderFunc(c), config.DefaultDBProvider,
		node.DefaultMetricsProvider(c.Instrumentation), logger, node.CustomReactors(map[string]p2p.Reactor{"GREETER": g}))
}

func main() {
	root := commands.RootCmd
	root.AddCommand(commands.TestnetFilesCmd, commands.ShowNodeIDCmd, commands.ResetAllCmd, commands.NewRunNodeCmd(newNode))
	if err := cli.PrepareBaseCmd(root, "CMT", os.ExpandEnv("$HOME/.cometbft")).Execute(); err != nil {
		os.Exit(1)
	}
}
