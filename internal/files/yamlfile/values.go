package yamlfile

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"go.yaml.in/yaml/v3"
)

// Field is a key of the file that belongs to a T.
type Field[T any] struct {
	Key string
	// Read reads a value that is not null. path is the key with those of the enclosing mappings.
	Read func(p *Parser, n *yaml.Node, path string, into *T) error
	// Format returns the value as one line of YAML, or "" if it is not set.
	Format func(*T) string
}

// Bind returns the field for a value within a T.
func Bind[T, V any](key string, k Kind[V], value func(*T) *V) Field[T] {
	return Field[T]{
		Key: key,
		Read: func(p *Parser, n *yaml.Node, path string, into *T) (err error) {
			*value(into), err = k.Read(p, n, path)
			return err
		},
		Format: func(from *T) string { return k.Format(*value(from)) },
	}
}

// Kind reads and formats the values of one type; see Field.
type Kind[V any] struct {
	Read   func(p *Parser, n *yaml.Node, path string) (V, error)
	Format func(V) string
}

// Scalar returns the kind of a single value. expected describes it in errors.
func Scalar[V any](expected string, parse func(string) (V, bool), format func(V) string) Kind[V] {
	return Kind[V]{Format: format, Read: func(_ *Parser, n *yaml.Node, _ string) (v V, err error) {
		if n.Kind != yaml.ScalarNode {
			return v, fmt.Errorf("expected %s, not a list or mapping", expected)
		}
		v, ok := parse(strings.TrimSpace(n.Value))
		if !ok {
			return v, fmt.Errorf("expected %s, not %.40q", expected, n.Value)
		}
		return v, nil
	}}
}

// Optional is a kind whose values may be missing.
func Optional[V any](k Kind[V]) Kind[*V] {
	return Kind[*V]{
		Read: func(p *Parser, n *yaml.Node, path string) (*V, error) {
			v, err := k.Read(p, n, path)
			return &v, err
		},
		Format: func(v *V) string {
			if v == nil {
				return ""
			}
			return k.Format(*v)
		},
	}
}

// Positive is a kind for which the state has 0 if it is not set. A 0 in the file is rejected: its
// author would expect the opposite of "no limit".
func Positive[V int | float64](k Kind[V]) Kind[V] {
	return Kind[V]{
		Read: func(p *Parser, n *yaml.Node, path string) (V, error) {
			v, err := k.Read(p, n, path)
			if err == nil && v == 0 {
				err = errors.New("must be above 0, or left out")
			}
			return v, err
		},
		Format: func(v V) string {
			if v == 0 {
				return ""
			}
			return k.Format(v)
		},
	}
}

// OneOf is a kind with fixed values, in any case.
func OneOf[V fmt.Stringer](values ...V) Kind[V] {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = v.String()
	}
	last := len(words) - 1
	return Scalar(strings.Join(words[:last], ", ")+" or "+words[last], func(s string) (none V, ok bool) {
		for _, v := range values {
			if strings.EqualFold(s, v.String()) {
				return v, true
			}
		}
		return none, false
	}, V.String)
}

// The kinds of single values. Duration is in milliseconds, and Memory in MiB.
var (
	Name = Kind[string]{Format: FormatName, Read: func(_ *Parser, n *yaml.Node, _ string) (string, error) {
		switch {
		case n.Kind != yaml.ScalarNode:
			return "", errors.New("expected a name, not a list or mapping")
		case strings.ContainsAny(n.Value, "“”„‘"):
			return "", fmt.Errorf("expected a name without typographic quotes, not %.40q", n.Value)
		}
		return strings.TrimSpace(n.Value), nil
	}}
	Label = Kind[string]{Format: FormatName, Read: func(p *Parser, n *yaml.Node, path string) (string, error) {
		if n.Kind == yaml.MappingNode && len(n.Content) > 1 {
			return "", fmt.Errorf("expected a list such as [%.40s=%.40s], not a mapping", n.Content[0].Value,
				n.Content[1].Value)
		}
		return Name.Read(p, n, path)
	}}
	Count = Scalar("a whole number from 0", func(s string) (int, bool) {
		n, ok := parseNumber(s)
		// Programs write 12.0, but 1.000 may mean a thousand.
		return int(n), ok && n == math.Trunc(n) && n <= math.MaxInt32 && !strings.HasSuffix(s, ".000")
	}, strconv.Itoa)
	Number  = Scalar("a number such as 2 or 0.5", parseNumber, formatNumber)
	Percent = Scalar("a percentage such as 25%", func(s string) (float64, bool) {
		s, marked := strings.CutSuffix(s, "%")
		n, ok := parseNumber(strings.TrimSpace(s))
		return n, marked && ok
	}, func(n float64) string { return formatNumber(n) + "%" })
	Boolean  = Scalar("true or false", ParseBool, strconv.FormatBool)
	Duration = Scalar("a duration such as 30s, 5m or 1h", ParseDuration, formatDuration)
	Memory   = Scalar("a size such as 512m or 64g", ParseMemory, formatMemory)
)

var (
	plainName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)
	decimal   = regexp.MustCompile(`^(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)
)

// FormatName returns a text as a YAML scalar.
func FormatName(s string) string {
	if _, isBool := ParseBool(s); plainName.MatchString(s) && !isBool && !strings.EqualFold(s, "null") {
		return s
	}
	return strconv.Quote(s) // YAML has all of Go's escapes
}

func parseNumber(s string) (float64, bool) {
	n, err := strconv.ParseFloat(s, 64)
	return n, err == nil && decimal.MatchString(s)
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// ParseBool accepts true, yes and on, and false, no and off, in any case.
func ParseBool(s string) (value, ok bool) {
	switch strings.ToLower(s) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return false, false
}

// splitNumber matches two numbers without a unit between them, as in "1 30m".
var splitNumber = regexp.MustCompile(`\d +\d`)

// ParseDuration returns milliseconds. It accepts the spellings of Go ("1m30s") and of Spark ("5min",
// "1d"), but no number without a unit.
func ParseDuration(s string) (int64, bool) {
	if splitNumber.MatchString(s) {
		return 0, false
	}
	s = strings.ReplaceAll(s, " ", "")
	d, err := time.ParseDuration(s)
	if err != nil && !decimal.MatchString(s) {
		d, err = config.ParseTime(s, time.Millisecond)
	}
	return d.Milliseconds(), err == nil && d >= 0
}

func formatDuration(ms int64) string {
	for _, unit := range []struct {
		name string
		ms   int64
	}{{"h", 3_600_000}, {"m", 60_000}, {"s", 1000}} {
		if ms > 0 && ms%unit.ms == 0 {
			return fmt.Sprint(ms/unit.ms, unit.name)
		}
	}
	return fmt.Sprint(ms, "ms")
}

// ParseMemory returns MiB. Units are powers of 1,024, as in Spark.
func ParseMemory(s string) (int, bool) {
	n, err := config.ParseSize(s, config.Byte)
	return int(n / config.MiB), err == nil && (n == 0 || n >= config.MiB && !decimal.MatchString(s))
}

func formatMemory(mib int) string {
	if mib > 0 && mib%1024 == 0 {
		return fmt.Sprint(mib/1024, "g")
	}
	return fmt.Sprint(mib, "m")
}

// Names is a list of names, or a single one.
func Names(name Kind[string]) Kind[[]string] {
	return Kind[[]string]{
		Read: func(p *Parser, n *yaml.Node, path string) (list []string, err error) {
			items := n.Content
			if n.Kind != yaml.SequenceNode {
				if items = []*yaml.Node{n}; strings.ContainsAny(n.Value, ", ") {
					return nil, errors.New("expected a list such as [first, second]")
				}
			}
			for _, item := range items {
				if item, err = p.Resolve(item); err != nil {
					return nil, err
				}
				text, err := name.Read(p, item, path)
				if err != nil {
					return nil, ErrorAt(item, "invalid %s: %v", path, err)
				}
				list = append(list, text)
			}
			slices.Sort(list)
			return slices.Compact(list), nil
		},
		Format: func(list []string) string {
			if len(list) == 0 {
				return ""
			}
			quoted := make([]string, len(list))
			for i, s := range list {
				quoted[i] = name.Format(s)
			}
			return "[" + strings.Join(quoted, ", ") + "]"
		},
	}
}
