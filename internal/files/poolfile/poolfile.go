// Package poolfile reads and writes the pool file, which is YAML or JSON. The file is described in
// docs/reference/pools.md.
package poolfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/yamlfile"
	"go.yaml.in/yaml/v3"
)

const (
	maxOptions    = 32
	maxOptionSize = 8 << 10 // bytes of one value
	maxAllOptions = 32 << 10
	maxGPUs       = 64
	maxVersions   = 16
	minute        = 60_000 // milliseconds
)

var (
	// A pool's name becomes part of the names of pods and jobs.
	poolName  = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$`)
	plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]{0,62}$`)
)

// Default returns a pool with the defaults of the file.
func Default() fsm.PoolSpec {
	return fsm.PoolSpec{IdleAfterMS: 2 * minute, DataAfterMS: 30 * minute, StartTimeoutMS: 10 * minute}
}

// requiredKeys have no default.
var requiredKeys = []string{"name", "provider", "max", "worker.cores", "worker.memory"}

var workerFields = []yamlfile.Field[fsm.PoolWorker]{
	yamlfile.Bind("cores", yamlfile.Positive(yamlfile.Count), func(w *fsm.PoolWorker) *int { return &w.Cores }),
	yamlfile.Bind("memory", yamlfile.Positive(yamlfile.Memory), func(w *fsm.PoolWorker) *int { return &w.MemoryMB }),
	yamlfile.Bind("gpus", yamlfile.OmitZero(yamlfile.Count), func(w *fsm.PoolWorker) *int { return &w.GPUs }),
	yamlfile.Bind("spark", yamlfile.Names(yamlfile.Name), func(w *fsm.PoolWorker) *[]string { return &w.Spark }),
	yamlfile.Bind("scala", yamlfile.Name, func(w *fsm.PoolWorker) *string { return &w.Scala }),
	yamlfile.Bind("labels", yamlfile.Names(yamlfile.Label), func(w *fsm.PoolWorker) *[]string { return &w.Labels }),
}

var worker = yamlfile.Kind[fsm.PoolWorker]{
	Read: func(p *yamlfile.Parser, n *yaml.Node, path string) (w fsm.PoolWorker, err error) {
		err = yamlfile.ReadMapping(p, n, path, workerFields, &w)
		return w, err
	},
	Format: func(w fsm.PoolWorker) string { return yamlfile.Flow(yamlfile.Pairs(workerFields, &w)) },
}

var poolFields = []yamlfile.Field[fsm.PoolSpec]{
	yamlfile.Bind("name", yamlfile.Name, func(p *fsm.PoolSpec) *string { return &p.Name }),
	yamlfile.Bind("provider", yamlfile.Name, func(p *fsm.PoolSpec) *string { return &p.Provider }),
	yamlfile.Bind("min", yamlfile.Count, func(p *fsm.PoolSpec) *int { return &p.Min }),
	yamlfile.Bind("max", yamlfile.Count, func(p *fsm.PoolSpec) *int { return &p.Max }),
	yamlfile.Bind("worker", worker, func(p *fsm.PoolSpec) *fsm.PoolWorker { return &p.Worker }),
	yamlfile.Bind("options", yamlfile.Texts(readOption), func(p *fsm.PoolSpec) *map[string]string {
		return &p.Options
	}),
	yamlfile.Bind("idleAfter", yamlfile.Duration, func(p *fsm.PoolSpec) *int64 { return &p.IdleAfterMS }),
	yamlfile.Bind("dataAfter", yamlfile.Duration, func(p *fsm.PoolSpec) *int64 { return &p.DataAfterMS }),
	yamlfile.Bind("startTimeout", yamlfile.Duration, func(p *fsm.PoolSpec) *int64 { return &p.StartTimeoutMS }),
	yamlfile.Bind("queueTimeout", yamlfile.OmitZero(yamlfile.Duration), func(p *fsm.PoolSpec) *int64 {
		return &p.QueueTimeoutMS
	}),
}

// CheckProvider returns why a pool's provider cannot be used, and the key of the file that is at fault, such as
// "options.image".
type CheckProvider func(provider string, options map[string]string) (key string, err error)

// Parse returns the pools in a file, with defaults for the keys that it omits. If the file is invalid, it
// returns yamlfile.ErrTooLarge or a *yamlfile.Error for the first fault.
func Parse(raw []byte, checkProvider CheckProvider) ([]fsm.PoolSpec, error) {
	return parse(raw, func(pool *fsm.PoolSpec, _ func(string) int) (string, error) {
		return checkProvider(pool.Provider, pool.Options)
	})
}

// Warnings returns the likely mistakes in a valid file, each with its line. ofOptions returns those in a
// pool's options, by option.
func Warnings(raw []byte, ofOptions func(*fsm.PoolSpec) map[string]string) (warnings []string) {
	_, _ = parse(raw, func(pool *fsm.PoolSpec, line func(string) int) (string, error) { // Parse reports the error
		warn := func(key, text string) {
			warnings = append(warnings, fmt.Sprintf("line %d: pool %s: %s", line(key), pool.Name, text))
		}
		for _, version := range pool.Worker.Spark {
			if text := versionWarning(version, pool.Worker.Scala); text != "" {
				warn("worker.spark", text)
			}
		}
		found := ofOptions(pool)
		for _, option := range slices.Sorted(maps.Keys(found)) {
			warn("options."+option, found[option])
		}
		return "", nil
	})
	return warnings
}

// parse calls visit with each valid pool and the lines of its keys. visit may reject a key.
func parse(raw []byte, visit func(pool *fsm.PoolSpec, line func(key string) int) (key string, err error),
) ([]fsm.PoolSpec, error) {
	root, err := yamlfile.Document(raw, "pool")
	if err != nil {
		return nil, err
	}
	var pools []fsm.PoolSpec
	p := &yamlfile.Parser{NeedsValue: func(path string) bool { return path != "pools" },
		Required: func(path string) bool { return slices.Contains(requiredKeys, path) }}
	readPool := func(i int, item *yaml.Node) error {
		pool := Default()
		if err := yamlfile.ReadMapping(p, item, "", poolFields, &pool); err != nil {
			return err
		}
		key, err := check(&pool, pools, func(key string) bool { return p.Line(i, key) != 0 })
		if err == nil {
			key, err = visit(&pool, func(key string) int { return p.Line(i, key) })
		}
		if err != nil {
			return &yamlfile.Error{Line: cmp.Or(p.Line(i, key), item.Line), Cause: err.Error()}
		}
		pools = append(pools, pool)
		return nil
	}
	listed := false
	file := []yamlfile.Field[struct{}]{{Key: "pools",
		Read: func(p *yamlfile.Parser, n *yaml.Node, _ string, _ *struct{}) error {
			listed = true
			return p.ReadItems(n, readPool)
		}}}
	if err := yamlfile.ReadMapping(p, root, "", file, nil); err != nil {
		return nil, err
	}
	if !listed {
		return nil, yamlfile.ErrorAt(root, `the file lists no "pools": to remove all pools, write "pools: []"`)
	}
	return pools, nil
}

// check completes a pool that follows others in the file, or returns the key that is at fault and why.
func check(p *fsm.PoolSpec, earlier []fsm.PoolSpec, given func(key string) bool) (key string, err error) {
	for _, key := range requiredKeys {
		if !given(key) {
			return "", fmt.Errorf("the pool has no %q", key)
		}
	}
	workers, optionBytes := p.Max, 0
	for _, other := range earlier {
		workers += other.Max
	}
	for _, value := range p.Options {
		optionBytes += len(value)
	}
	switch {
	case len(earlier) == fsm.MaxPools:
		return "name", fmt.Errorf("at most %d pools are supported", fsm.MaxPools)
	case !poolName.MatchString(p.Name):
		return "name", fmt.Errorf("invalid name %.40q: use up to 32 lowercase letters, digits and '-', beginning "+
			"with a letter", p.Name)
	case slices.ContainsFunc(earlier, func(other fsm.PoolSpec) bool { return other.Name == p.Name }):
		return "name", fmt.Errorf("duplicate pool %q", p.Name)
	case !plainWord.MatchString(p.Provider):
		return "provider", fmt.Errorf("invalid provider %.40q: expected a name without a directory", p.Provider)
	case p.Min > p.Max:
		return "min", fmt.Errorf("min %d is above max %d", p.Min, p.Max)
	case workers > fsm.MaxPoolWorkers:
		return "max", fmt.Errorf("all pools together can have at most %d workers", fsm.MaxPoolWorkers)
	case len(p.Options) > maxOptions || optionBytes > maxAllOptions:
		return "options", fmt.Errorf("at most %d options with 32 KiB in total are supported", maxOptions)
	case p.IdleAfterMS < 1000:
		return "idleAfter", errors.New("idleAfter must be at least 1s")
	case p.StartTimeoutMS < 1000:
		return "startTimeout", errors.New("startTimeout must be at least 1s")
	case p.QueueTimeoutMS < 1000 && given("queueTimeout"):
		return "queueTimeout", errors.New("queueTimeout must be at least 1s")
	case p.DataAfterMS < p.IdleAfterMS && given("dataAfter"):
		return "dataAfter", errors.New("dataAfter must not be shorter than idleAfter")
	}
	p.DataAfterMS = max(p.DataAfterMS, p.IdleAfterMS)
	return checkWorker(&p.Worker)
}

func checkWorker(w *fsm.PoolWorker) (key string, err error) {
	reserved := func(label string) bool {
		return strings.HasPrefix(label, "pool=") || strings.HasPrefix(label, fsm.InstanceLabel(""))
	}
	if err := fsm.CheckLabels(append([]string{"pool", "instance"}, w.Labels...)); err != nil {
		return "worker.labels", err
	}
	switch {
	case slices.ContainsFunc(w.Labels, reserved):
		return "worker.labels", errors.New("the pool sets the labels pool=NAME and instance=NAME itself")
	case w.GPUs > maxGPUs:
		return "worker.gpus", fmt.Errorf("at most %d GPUs are supported", maxGPUs)
	case len(w.Spark) > maxVersions:
		return "worker.spark", fmt.Errorf("at most %d Spark versions are supported", maxVersions)
	case w.Scala != "" && w.Scala != "2.12" && w.Scala != "2.13":
		return "worker.scala", fmt.Errorf("invalid worker.scala %.40q: expected 2.12 or 2.13", w.Scala)
	}
	w.Releases, err = releasesOf(w.Spark, w.Scala)
	return "worker.spark", err
}

// Format returns a file that Parse reads as the pools.
func Format(pools []fsm.PoolSpec) string {
	if len(pools) == 0 {
		return "pools: []\n"
	}
	text := "pools:\n"
	for i := range pools {
		text += "  - " + strings.Join(yamlfile.Pairs(poolFields, &pools[i]), "\n    ") + "\n"
	}
	return text
}
