package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// completions are shell scripts that run the program itself to complete a command line. What it
// prints may come from users of the cluster, so the shell must not expand it: bash's compgen -W
// would.
var completions = map[string]string{
	"bash": `_clusterctl() {
  local line=${COMP_LINE:0:COMP_POINT} cur= flag= word words
  read -ra words <<<"$line"
  if [[ $line != *[[:space:]] ]]; then
    cur=${words[${#words[@]}-1]}
    unset "words[${#words[@]}-1]"
  fi
  [[ $cur == -* ]] && flag=$cur
  words[0]=${words[0]/#\~/$HOME}
  COMPREPLY=()
  while IFS= read -r word; do
    [[ $word == "$cur"* ]] && COMPREPLY+=("$(printf %q "$word")")
  done < <("${words[@]}" ${flag:+"$flag"} --generate-bash-completion 2>/dev/null)
}
complete -o bashdefault -o default -F _clusterctl clusterctl
`,
	"zsh": `#compdef clusterctl
_clusterctl() {
  local -a opts flag
  [[ ${words[CURRENT]} == -* ]] && flag=(${words[CURRENT]})
  opts=("${(@f)$(_CLI_ZSH_AUTOCOMPLETE_HACK=1 ${(Q)words[1,CURRENT-1]} $flag --generate-bash-completion 2>/dev/null)}")
  if [[ -n "${opts[1]}" ]]; then _describe ${flag:+-o} 'values' opts; else _files; fi
}
compdef _clusterctl clusterctl
`,
}

func completionCommand() *cli.Command {
	return &cli.Command{
		Name: "completion", Usage: "a script for the shell: source <(clusterctl completion bash)",
		ArgsUsage: "bash|zsh",
		Action: func(c *cli.Context) error {
			if err := arguments(c, 1, 1, "bash or zsh"); err != nil {
				return err
			}
			script, ok := completions[c.Args().First()]
			if !ok {
				return usage.Errorf(c, "%q: use bash or zsh", c.Args().First())
			}
			_, err := fmt.Fprint(c.App.Writer, script)
			return err
		},
	}
}

// completionFlag is the last argument of a command line that is to be completed.
const completionFlag = "--generate-bash-completion"

// completionTimeout bounds the request for ids: a user waits for it with every press of the tab key.
const completionTimeout = 2 * time.Second

// candidate is an argument that a command takes, with a description for shells that show one.
type candidate struct{ id, about string }

// idSource asks a master for the ids that a command takes.
type idSource func(ctx context.Context, m master) ([]candidate, error)

// idSources has the commands whose arguments are ids.
var idSources = map[string][]idSource{
	"app show": {appIDs(true)}, "app executors": {appIDs(true)}, "app kill": {appIDs(false)},
	"driver show": {driverIDs(true)}, "driver kill": {driverIDs(false)}, "driver wait": {driverIDs(false)},
	"worker drain": {workerIDs("ALIVE")}, "worker undrain": {workerIDs("DECOMMISSIONED")},
	"masters remove": {masterIDs}, "masters transfer-leadership": {masterIDs},
	"logs": {driverIDs(true), executorIDs}, "wait": {appIDs(false), driverIDs(false)},
	"run attach": {driverIDs(true)}, "run logs": {driverIDs(true)}, "run results": {driverIDs(true)},
	"run remove": {driverIDs(true)},
	"explain":    {appIDs(false), driverIDs(false)},
	"events":     {appIDs(true), driverIDs(true), workerIDs(""), masterIDs},
	"audit":      {appIDs(true), driverIDs(true), workerIDs(""), masterIDs},
}

// completeIDs returns the function that completes the arguments of a command, nil if they are no
// ids.
func completeIDs(command string) cli.BashCompleteFunc {
	sources := idSources[command]
	if len(sources) == 0 {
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
		defer cl.close()
		cl.timeout = completionTimeout
		for _, source := range sources {
			found, _ := ask(c.Context, cl, source) // likewise
			for _, f := range found {
				if !slices.Contains(c.Args().Slice(), f.id) {
					fmt.Fprintln(c.App.Writer, f.text())
				}
			}
		}
	}
}

// text returns the line for the shell: zsh takes a description after a colon.
func (f candidate) text() string {
	id := oneLineOf(f.id)
	if os.Getenv("_CLI_ZSH_AUTOCOMPLETE_HACK") != "1" {
		return id
	}
	return strings.ReplaceAll(id, ":", `\:`) + ":" + oneLineOf(f.about)
}

func appIDs(ended bool) idSource {
	return func(ctx context.Context, m master) (out []candidate, _ error) {
		reply, err := m.admin.ListApps(ctx, &clusterpb.ListAppsRequest{Stale: true})
		for _, a := range reply.GetApps() {
			if ended || a.GetEndedMs() == 0 {
				out = append(out, candidate{a.GetId(), a.GetName() + " " + a.GetState()})
			}
		}
		return out, err
	}
}

func driverIDs(ended bool) idSource {
	return func(ctx context.Context, m master) (out []candidate, _ error) {
		reply, err := m.admin.ListDrivers(ctx, &clusterpb.ListDriversRequest{Stale: true})
		for _, d := range reply.GetDrivers() {
			if ended || d.GetEndedMs() == 0 {
				out = append(out, candidate{d.GetId(), d.GetProgram() + " " + d.GetState()})
			}
		}
		return out, err
	}
}

// workerIDs returns the workers in a state; "" is any.
func workerIDs(state string) idSource {
	return func(ctx context.Context, m master) (out []candidate, _ error) {
		reply, err := m.admin.ListWorkers(ctx, &clusterpb.ListWorkersRequest{Stale: true})
		for _, w := range reply.GetWorkers() {
			if state == "" || w.GetState() == state {
				out = append(out, candidate{w.GetId(), w.GetHost()})
			}
		}
		return out, err
	}
}

func masterIDs(ctx context.Context, m master) (out []candidate, _ error) {
	reply, err := m.admin.Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
	for _, v := range reply.GetMasters() {
		out = append(out, candidate{v.GetId(), v.GetRpc()})
	}
	return out, err
}

// executorIDs returns APP/EXECUTOR of live applications.
func executorIDs(ctx context.Context, m master) (out []candidate, _ error) {
	apps, err := appIDs(false)(ctx, m)
	for _, a := range apps {
		var reply *clusterpb.ShowAppReply
		if reply, err = m.admin.ShowApp(ctx, &clusterpb.ShowAppRequest{Id: a.id, Stale: true}); err != nil {
			return out, err
		}
		for _, e := range reply.GetExecutors() {
			out = append(out, candidate{fmt.Sprintf("%s/%d", a.id, e.GetId()), e.GetState() + " on " + e.GetWorkerId()})
		}
	}
	return out, err
}
