package queuefile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"go.yaml.in/yaml/v3"
)

// field is a key of the file that belongs to a T.
type field[T any] struct {
	key string
	// read reads a value that is not null. path is the key with those of the enclosing mappings.
	read func(p *parser, n *yaml.Node, path string, into *T) error
	// format returns the value as one line of YAML, or "" if it is not set.
	format func(*T) string
}

// bind returns the field for a value within a T.
func bind[T, V any](key string, k kind[V], value func(*T) *V) field[T] {
	return field[T]{
		key: key,
		read: func(p *parser, n *yaml.Node, path string, into *T) (err error) {
			*value(into), err = k.read(p, n, path)
			return err
		},
		format: func(from *T) string { return k.format(*value(from)) },
	}
}

var fileFields = []field[fsm.QueueConfig]{
	{key: "queues", read: readQueues},
	{key: "preemption", read: func(p *parser, n *yaml.Node, path string, c *fsm.QueueConfig) error {
		return readMapping(p, n, path, preemptionFields, &c.Preemption)
	}},
}

var preemptionFields = []field[fsm.PreemptionConfig]{
	bind("mode", oneOf(fsm.PreemptionEnforce, fsm.PreemptionObserve, fsm.PreemptionNone),
		func(p *fsm.PreemptionConfig) *fsm.PreemptionMode { return &p.Mode }),
	bind("after", duration, func(p *fsm.PreemptionConfig) *int64 { return &p.AfterMS }),
	bind("grace", duration, func(p *fsm.PreemptionConfig) *int64 { return &p.GraceMS }),
	bind("quiet", duration, func(p *fsm.PreemptionConfig) *int64 { return &p.QuietMS }),
	bind("idleAfter", duration, func(p *fsm.PreemptionConfig) *int64 { return &p.IdleAfterMS }),
	bind("maxRounds", count, func(p *fsm.PreemptionConfig) *int { return &p.MaxRounds }),
	bind("window", duration, func(p *fsm.PreemptionConfig) *int64 { return &p.WindowMS }),
	bind("headroom", percent, func(p *fsm.PreemptionConfig) *float64 { return &p.Headroom }),
}

// queueFields begins with the name.
var queueFields = []field[fsm.QueueSpec]{
	bind("name", name, func(q *fsm.QueueSpec) *string { return &q.Name }),
	bind("users", names(principal), func(q *fsm.QueueSpec) *[]string { return &q.Users }),
	bind("groups", names(principal), func(q *fsm.QueueSpec) *[]string { return &q.Groups }),
	bind("weight", number, func(q *fsm.QueueSpec) *float64 { return &q.Weight }),
	bind("guaranteed", quota(percent), func(q *fsm.QueueSpec) *fsm.Quota { return &q.Guaranteed }),
	bind("max", quota(positive(percent)), func(q *fsm.QueueSpec) *fsm.Quota { return &q.Max }),
	bind("maxPerUser", quota(positive(percent)), func(q *fsm.QueueSpec) *fsm.Quota { return &q.MaxPerUser }),
	bind("maxAppsPerUser", positive(count), func(q *fsm.QueueSpec) *int { return &q.MaxAppsPerUser }),
	bind("maxPriority", optional(count), func(q *fsm.QueueSpec) **int { return &q.MaxPriority }),
	bind("order", oneOf(fsm.OrderFair, fsm.OrderFIFO), func(q *fsm.QueueSpec) *fsm.QueueOrder { return &q.Order }),
	bind("labels", names(label), func(q *fsm.QueueSpec) *[]string { return &q.Labels }),
	bind("executorCores", positive(count), func(q *fsm.QueueSpec) *int { return &q.ExecutorCores }),
	bind("driverShare", percent, func(q *fsm.QueueSpec) *float64 { return &q.DriverShare }),
	bind("preemptible", boolean, func(q *fsm.QueueSpec) *bool { return &q.Preemptible }),
}

// quota is a percentage of the given kind, or a mapping with amounts.
func quota(share kind[float64]) kind[fsm.Quota] {
	fields := []field[fsm.Quota]{
		bind("percent", positive(percent), func(q *fsm.Quota) *float64 { return &q.Percent }),
		bind("cores", optional(count), func(q *fsm.Quota) **int { return &q.Cores }),
		bind("memory", optional(memory), func(q *fsm.Quota) **int { return &q.MemoryMB }),
		bind("gpus", optional(count), func(q *fsm.Quota) **int { return &q.GPUs }),
	}
	return kind[fsm.Quota]{
		read: func(p *parser, n *yaml.Node, path string) (q fsm.Quota, err error) {
			if n.Kind == yaml.MappingNode {
				err = readMapping(p, n, path, fields, &q)
			} else if q.Percent, err = share.read(p, n, path); err != nil {
				err = fmt.Errorf("%w; amounts are written as {cores: 16, memory: 64g, gpus: 1}", err)
			}
			return q, err
		},
		format: func(q fsm.Quota) string {
			if q == (fsm.Quota{Percent: q.Percent}) {
				return fields[0].format(&q)
			}
			var parts []string
			for _, s := range settings(fields, &q) {
				parts = append(parts, s.Key+": "+s.Value)
			}
			return "{" + strings.Join(parts, ", ") + "}"
		},
	}
}

// names is a list of names, or a single one.
func names(name kind[string]) kind[[]string] {
	return kind[[]string]{
		read: func(p *parser, n *yaml.Node, path string) (list []string, err error) {
			items := n.Content
			if n.Kind != yaml.SequenceNode {
				if items = []*yaml.Node{n}; strings.ContainsAny(n.Value, ", ") {
					return nil, errors.New("expected a list such as [first, second]")
				}
			}
			for _, item := range items {
				if item, err = p.resolve(item); err != nil {
					return nil, err
				}
				text, err := name.read(p, item, path)
				if err != nil {
					return nil, errorAt(item, "invalid %s: %v", path, err)
				}
				list = append(list, text)
			}
			slices.Sort(list)
			return slices.Compact(list), nil
		},
		format: func(list []string) string {
			if len(list) == 0 {
				return ""
			}
			quoted := make([]string, len(list))
			for i, s := range list {
				quoted[i] = name.format(s)
			}
			return "[" + strings.Join(quoted, ", ") + "]"
		},
	}
}
