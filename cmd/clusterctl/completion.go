package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/completion"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/urfave/cli/v2"
)

func completionCommand() *cli.Command {
	return &cli.Command{
		Name: "completion", Usage: "print a shell completion script: source <(clusterctl completion bash)",
		ArgsUsage: "bash|zsh|powershell",
		Action: func(c *cli.Context) error {
			if err := arguments(c, 1, 1, "bash, zsh or powershell"); err != nil {
				return err
			}
			script, ok := completion.Scripts[c.Args().First()]
			if !ok {
				return cliflags.Errorf(c, "unsupported shell %q: use bash, zsh or powershell", c.Args().First())
			}
			_, err := fmt.Fprint(c.App.Writer, script)
			return err
		},
	}
}

// completionTimeout bounds the request for ids: a user waits for it with every press of the tab key.
const completionTimeout = 2 * time.Second

// completeIDs returns the function that completes the arguments of a command, nil if they are no
// ids.
func completeIDs(command string) cli.BashCompleteFunc {
	if !completion.TakesIDs(command) {
		return nil
	}
	return func(c *cli.Context) {
		if n := len(os.Args); n > 2 && strings.HasPrefix(os.Args[n-2], "-") {
			cli.DefaultCompleteWithFlags(c.Command)(c)
			return
		}
		cl, err := connect(c)
		if err != nil {
			return // the shell completes nothing
		}
		defer cl.Close()
		completion.Print(c.Context, cl.Within(completionTimeout), c.App.Writer, command, c.Args().Slice())
	}
}
