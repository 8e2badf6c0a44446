package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc"
)

// connect returns a client for a command's flags. It dials with the first request.
func connect(c *cli.Context) (*client.Client, error) {
	return connectWithin(c, cliflags.GivenIn(c, "timeout").Duration("timeout"))
}

// connectWithin is connect with an explicit timeout. It authenticates with a master's certificate if one
// is given, and otherwise with the user's token for these masters, if there is one.
func connectWithin(c *cli.Context, timeout time.Duration) (*client.Client, error) {
	if timeout <= 0 {
		return nil, cliflags.Errorf(c, "invalid --timeout %s: use a positive duration, such as 15s", timeout)
	}
	address := cliflags.GivenIn(c, "address")
	masters, err := userlogin.ParseAddresses(address.String("address"))
	if err != nil {
		return nil, cliflags.Errorf(c, "invalid --address: %v", err)
	}
	config := client.Config{Addresses: masters, Timeout: timeout, Advice: "check --address"}
	if cmdline.FindFlag(c.Command.Flags, "stale") != nil && !c.Bool("stale") {
		config.Advice += ", or use --stale if there is no leader"
	}
	if dir := cliflags.GivenIn(c, "credentials").String("credentials"); dir != "" {
		if err := requireLinux("--credentials"); err != nil {
			return nil, err
		}
		credentials, err := authority.Load(dir)
		if err != nil {
			return nil, fmt.Errorf("--credentials: %w", err)
		}
		config.Open = func(addr string) (*grpc.ClientConn, error) { return rpc.NewConnTo(credentials.Dial, addr) }
		return client.New(config), nil
	}
	if !address.IsSet("address") {
		masters = nil
	}
	if config.Open, config.Addresses, err = userlogin.Find(masters, tokenFile(c)); err != nil {
		return nil, err
	}
	return client.New(config), nil
}

// transferTimeout is for requests that may take long: a large state over a slow network.
const transferTimeout = 10 * time.Minute

// forTransfer returns the client with transferTimeout, unless the command line sets a timeout.
func forTransfer(c *cli.Context, cl *client.Client) *client.Client {
	if cliflags.GivenIn(c, "timeout").IsSet("timeout") {
		return cl
	}
	return cl.Within(transferTimeout)
}

func tokenFile(c *cli.Context) string { return cliflags.GivenIn(c, "token-file").String("token-file") }

// with checks the arguments and the format of the output, and calls run with a client.
func with(c *cli.Context, least, most int, what string, run func(context.Context, *client.Client) error) error {
	if err := cmp.Or(arguments(c, least, most, what), checkOutput(c)); err != nil {
		return err
	}
	cl, err := connect(c)
	if err != nil {
		return err
	}
	defer cl.Close()
	return run(c.Context, cl)
}

// each calls a function for every id and shows what was done. It stops at the first error.
func each(c *cli.Context, what string, do func(context.Context, *client.Client, string) (view.Result, error)) error {
	return with(c, 1, -1, what, func(ctx context.Context, cl *client.Client) error {
		out := view.ResultsOf()
		for _, id := range c.Args().Slice() {
			r, err := do(ctx, cl, id)
			if err != nil && len(out.Results) > 0 {
				return cmp.Or(showResults(c, out), err)
			} else if err != nil {
				return err
			}
			out.Results = append(out.Results, r)
		}
		return showResults(c, out)
	})
}
