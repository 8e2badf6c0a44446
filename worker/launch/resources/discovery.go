package resources

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/lib/transient"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/helper"
)

// ErrDiscovery is returned if the worker's custom resources cannot be determined.
var ErrDiscovery = errors.New("worker resources")

const maxResourceText = 1 << 20 // of a resources file or a script's output, in bytes

// discoveryTimeout bounds a discovery script, so that a worker with a hanging device driver reports
// an error.
const discoveryTimeout = 2 * time.Minute

// Discover returns the addresses of the worker's custom resources, as Spark's
// ResourceUtils.getOrDiscoverAllResources does: those listed in the file for the component
// spark.worker, else the output of the resource's discovery script. Too few addresses are an error,
// surplus ones are kept. A repeated address is an error, because it would be assigned twice.
func Discover(ctx context.Context, file string, requests []config.ResourceRequest) (map[string][]string, error) {
	found := make(map[string][]string)
	if file != "" {
		var err error
		if found, err = readResourcesFile(file); err != nil {
			return nil, err
		}
	}
	for _, req := range requests {
		_, listed := found[req.Name]
		if !listed {
			addresses, err := runDiscovery(ctx, req, discoveryTimeout)
			if err != nil {
				return nil, err
			}
			found[req.Name] = addresses
		}
		if have := found[req.Name]; len(have) < req.Amount {
			err := fmt.Errorf("%w: %s has addresses [%s], which is less than the %d that "+
				"spark.worker.resource.%s.amount asks for",
				ErrDiscovery, req.Name, strings.Join(have, ","), req.Amount, req.Name)
			if !listed {
				err = transient.Mark(err) // devices may still be appearing
			}
			return nil, err
		}
	}
	for name, addresses := range found {
		if twice := repeated(addresses); twice != "" {
			return nil, fmt.Errorf("%w: %s has the address %q twice", ErrDiscovery, name, twice)
		}
	}
	return found, nil
}

// addressList is a JSON list of addresses. As in Spark, a number stands for its text.
type addressList []string

func (l *addressList) UnmarshalJSON(text []byte) error {
	var items []json.RawMessage
	if err := json.Unmarshal(text, &items); err != nil {
		return err
	}
	*l = make(addressList, len(items))
	for i, item := range items {
		if json.Unmarshal(item, new(float64)) == nil && item[0] != 'n' { // null fits every type
			(*l)[i] = string(item)
		} else if json.Unmarshal(item, &(*l)[i]) != nil || (*l)[i] == "" {
			return fmt.Errorf("invalid address %s: use a string or a number", shorten(string(item)))
		}
	}
	return nil
}

// repeated returns an address that is in the list more than once, or "".
func repeated(addresses []string) string {
	seen := make(map[string]bool, len(addresses))
	for _, a := range addresses {
		if seen[a] {
			return a
		}
		seen[a] = true
	}
	return ""
}

func readResourcesFile(path string) (map[string][]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w: spark.worker.resourcesFile: %w", ErrDiscovery, err)
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, maxResourceText+1))
	if err != nil {
		return nil, fmt.Errorf("%w: spark.worker.resourcesFile: %w", ErrDiscovery, err)
	}
	if len(raw) > maxResourceText {
		return nil, fmt.Errorf("%w: resources file %s has more than %d bytes", ErrDiscovery, path, maxResourceText)
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: resources file %s: %w", ErrDiscovery, path, err)
	}
	var list []allocation
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, fmt.Errorf("%w: error parsing resources file %s (it should be like "+
			`[{"id":{"componentName":"spark.worker","resourceName":"gpu"},"addresses":["0","1"]}]): %w`, ErrDiscovery,
			path, err)
	}
	found := make(map[string][]string)
	for _, a := range list {
		if a.ID.ComponentName != workerComponent {
			continue
		}
		if a.ID.ResourceName == "" {
			return nil, fmt.Errorf("%w: resources file %s has an entry without a resourceName", ErrDiscovery, path)
		}
		if _, twice := found[a.ID.ResourceName]; twice {
			return nil, fmt.Errorf("%w: resources file %s has two entries for %s of %s", ErrDiscovery, path,
				a.ID.ResourceName, workerComponent)
		}
		found[a.ID.ResourceName] = a.Addresses
	}
	return found, nil
}

// runDiscovery runs a script that prints {"name": n, "addresses": [...]}.
func runDiscovery(ctx context.Context, req config.ResourceRequest, limit time.Duration) ([]string, error) {
	if req.DiscoveryScript == "" {
		return nil, fmt.Errorf("%w: %s is neither in a resources file nor has a "+
			"spark.worker.resource.%s.discoveryScript",
			ErrDiscovery, req.Name, req.Name)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %s", limit))
	defer cancel()
	launcher := process.NewLauncher(nil) // for the parent death signal
	defer launcher.Close()
	stdout, stderr := &subprocess.Output{Limit: maxResourceText, Head: true}, &subprocess.Output{Limit: 2048}
	run := func(cmd *exec.Cmd) error {
		cmd.Stdout = stdout
		return helper.Run(ctx, helper.With(launcher), cmd, stderr)
	}
	err := run(exec.Command(req.DiscoveryScript))
	if errors.Is(err, syscall.ENOEXEC) { // a script without #!, which Java runs with the shell as well
		err = run(exec.Command("/bin/sh", req.DiscoveryScript))
	}
	if err != nil && ctx.Err() != nil { // other errors quote the output already
		err = fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	if err != nil {
		err = fmt.Errorf("%w: discovery script %s for %s: %w", ErrDiscovery, req.DiscoveryScript, req.Name, err)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, exec.ErrNotFound) {
			return nil, err
		}
		return nil, transient.Mark(err) // the device's driver may not be loaded yet
	}
	var info struct {
		Name      string      `json:"name"`
		Addresses addressList `json:"addresses"`
	}
	if err := json.Unmarshal([]byte(stdout.String()), &info); err != nil {
		return nil, fmt.Errorf("%w: discovery script %s printed %q, not {\"name\": ..., \"addresses\": [...]}: %w",
			ErrDiscovery, req.DiscoveryScript, shorten(stdout.String()), err)
	}
	if info.Name != req.Name {
		return nil, fmt.Errorf("%w: discovery script %s returned resource name %q, expected %q",
			ErrDiscovery, req.DiscoveryScript, info.Name, req.Name)
	}
	return info.Addresses, nil
}

func shorten(s string) string {
	const limit = 200
	if len(s) <= limit {
		return s
	}
	return s[:limit] + "…"
}
