package pools

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/rpc/token"
)

// Provider starts, lists and stops the instances of pools.
type Provider interface {
	// Start returns the provider's own ID of the instance; "" if it has none.
	Start(ctx context.Context, p *fsm.PoolSpec, name, joinToken string) (id string, err error)
	// List returns the instances that exist, by name. It may include some of other pools and clusters.
	List(ctx context.Context, p *fsm.PoolSpec) (map[string]Status, error)
	// Stop succeeds for an instance that does not exist. id is that of Start, or empty if this leader lacks it.
	Stop(ctx context.Context, p *fsm.PoolSpec, name, id string) error
}

// Phase is the state of an instance at its provider.
type Phase string

// The phases in the output of a provider's list.
const (
	Queued  Phase = "queued"
	Running Phase = "running"
	Exited  Phase = "exited" // it remains until it is stopped
	Failed  Phase = "failed" // it can never start, and remains until it is stopped
)

// Status is one line of a provider's list.
type Status struct {
	Phase  Phase
	Detail string
}

// DefaultProviderDir is where masters look for the providers that do not ship with Firesteel.
const DefaultProviderDir = "/etc/firesteel/providers"

// Programs is the Provider that runs the program which each pool specifies.
type Programs struct {
	Dir       string
	MasterURL func() string // of all masters
}

//go:embed providers/*.sh
var scripts embed.FS

// path returns the file of a provider that does not ship with Firesteel. It runs beside the key of the
// certificate authority, so other accounts must not be able to change it.
func (r Programs) path(provider string) (string, error) {
	path := filepath.Join(r.Dir, filepath.Base(provider))
	for _, entry := range []string{path, r.Dir} {
		info, err := os.Stat(entry)
		switch {
		case err != nil:
			return "", fmt.Errorf("provider %q not found: use slurm, kubernetes or ec2, or install an executable "+
				"file as %s on every master", provider, path)
		case entry == path && (!info.Mode().IsRegular() || info.Mode()&0o111 == 0):
			return "", fmt.Errorf("provider %s is not an executable file", path)
		case !trusted.Own(info) || trusted.WorldWritable(info):
			return "", fmt.Errorf("untrusted provider: other accounts can change %s", entry)
		}
	}
	return path, trusted.Check(path)
}

// Start implements Provider.
func (r Programs) Start(ctx context.Context, p *fsm.PoolSpec, name, joinToken string) (string, error) {
	w := p.WorkerFor(name)
	out, err := r.run(ctx, p, []string{"start", name}, "masterUrl="+r.MasterURL(), "token="+joinToken,
		"cores="+strconv.Itoa(w.Cores), "memoryMb="+strconv.Itoa(w.MemoryMB), "gpus="+strconv.Itoa(p.Worker.GPUs),
		"labels="+strings.Join(w.Labels, ","), "spark="+strings.Join(p.Worker.Spark, ","))
	if id := idLine.FindStringSubmatch(out); id != nil {
		return id[1], err
	}
	return "", err
}

// idLine matches the line in which a provider's start reports its ID of the instance.
var idLine = regexp.MustCompile(`(?m)^id=([[:graph:]]{1,200})$`)

// Stop implements Provider.
func (r Programs) Stop(ctx context.Context, p *fsm.PoolSpec, name, id string) error {
	var input []string
	if id != "" {
		input = []string{"id=" + id}
	}
	_, err := r.run(ctx, p, []string{"stop", name}, input...)
	return err
}

// List implements Provider.
func (r Programs) List(ctx context.Context, p *fsm.PoolSpec) (map[string]Status, error) {
	out, err := r.run(ctx, p, []string{"list"})
	if err != nil {
		return nil, err
	}
	listed, err := parseList(out)
	if err != nil {
		return nil, fmt.Errorf("%s list: %w", p.Provider, err)
	}
	return listed, nil
}

const maxDetail = 200 // bytes

// parseList rejects the whole output for one invalid line, because a missing instance counts as gone.
func parseList(out string) (map[string]Status, error) {
	listed := map[string]Status{}
	for line := range strings.Lines(out) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		if len(words) < 2 || !slices.Contains([]Phase{Queued, Running, Exited, Failed}, Phase(words[1])) {
			return nil, fmt.Errorf("invalid line %.80q: expected a name, and queued, running, exited or failed",
				oneLine(line, maxError))
		}
		listed[words[0]] = Status{Phase: Phase(words[1]), Detail: oneLine(strings.Join(words[2:], " "), maxDetail)}
	}
	return listed, nil
}

// Limits of a provider's output in bytes.
const maxOutput, maxError = 4 << 20, 600

// run runs a provider and returns its standard output. All input but the arguments is on its standard input.
func (r Programs) run(ctx context.Context, p *fsm.PoolSpec, args []string, input ...string) (string, error) {
	cmd, err := r.command(ctx, p.Provider, args)
	if err != nil {
		return "", err
	}
	input = append(input, poolInput(p)...)
	stderr := &subprocess.Output{Limit: maxOutput}
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(input, "\n")+"\n"), stderr
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, token.Variable+"=") })
	stdout, err := subprocess.Stdout(cmd, maxOutput)
	switch {
	case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return "", fmt.Errorf("%s %s timed out", p.Provider, args[0])
	case errors.Is(err, subprocess.ErrTooMuchOutput):
		return "", fmt.Errorf("%s %s printed more than 4 MiB", p.Provider, args[0])
	case errors.Is(err, syscall.ENOEXEC):
		return "", fmt.Errorf("provider %s cannot be run: a script needs #! in its first line", p.Provider)
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return "", fmt.Errorf("%s %s failed (%w): %s", p.Provider, args[0], err, oneLine(stderr.String(), maxError))
	}
	return stdout, nil
}

func (r Programs) command(ctx context.Context, provider string, args []string) (*exec.Cmd, error) {
	if _, ok := shipped[provider]; !ok {
		path, err := r.path(provider)
		return subprocess.Command(ctx, path, args...), err
	}
	common, _ := scripts.ReadFile("providers/common.sh")
	script, err := scripts.ReadFile("providers/" + provider + ".sh")
	return subprocess.Command(ctx, "/bin/sh", append([]string{"-c", string(common) + string(script), provider},
		args...)...), err
}

// oneLine returns the end of a provider's text without tokens, which every user may see in pending reasons.
func oneLine(text string, limit int) string {
	text = strings.Join(strings.Fields(token.Pattern.ReplaceAllString(text, "[token]")), " ")
	return strings.ToValidUTF8(text[max(len(text)-limit, 0):], "")
}
