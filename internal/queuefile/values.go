package queuefile

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/config"
	"go.yaml.in/yaml/v3"
)

// kind reads and formats the values of one type; see field.
type kind[V any] struct {
	read   func(p *parser, n *yaml.Node, path string) (V, error)
	format func(V) string
}

// scalar returns the kind of a single value. expected describes it in errors.
func scalar[V any](expected string, parse func(string) (V, bool), format func(V) string) kind[V] {
	return kind[V]{format: format, read: func(_ *parser, n *yaml.Node, _ string) (v V, err error) {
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

// optional is a kind whose values may be missing.
func optional[V any](k kind[V]) kind[*V] {
	return kind[*V]{
		read: func(p *parser, n *yaml.Node, path string) (*V, error) {
			v, err := k.read(p, n, path)
			return &v, err
		},
		format: func(v *V) string {
			if v == nil {
				return ""
			}
			return k.format(*v)
		},
	}
}

// positive is a kind for which the state has 0 if it is not set. A 0 in the file is rejected: its
// author would expect the opposite of "no limit".
func positive[V int | float64](k kind[V]) kind[V] {
	return kind[V]{
		read: func(p *parser, n *yaml.Node, path string) (V, error) {
			v, err := k.read(p, n, path)
			if err == nil && v == 0 {
				err = errors.New("must be above 0, or left out")
			}
			return v, err
		},
		format: func(v V) string {
			if v == 0 {
				return ""
			}
			return k.format(v)
		},
	}
}

func oneOf[V fmt.Stringer](values ...V) kind[V] {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = v.String()
	}
	last := len(words) - 1
	return scalar(strings.Join(words[:last], ", ")+" or "+words[last], func(s string) (none V, ok bool) {
		for _, v := range values {
			if strings.EqualFold(s, v.String()) {
				return v, true
			}
		}
		return none, false
	}, V.String)
}

var (
	name = kind[string]{format: formatName, read: func(_ *parser, n *yaml.Node, _ string) (string, error) {
		switch {
		case n.Kind != yaml.ScalarNode:
			return "", errors.New("expected a name, not a list or mapping")
		case strings.ContainsAny(n.Value, "“”„‘"):
			return "", fmt.Errorf("expected a name without typographic quotes, not %.40q", n.Value)
		}
		return strings.TrimSpace(n.Value), nil
	}}
	label = kind[string]{format: formatName, read: func(p *parser, n *yaml.Node, path string) (string, error) {
		if n.Kind == yaml.MappingNode && len(n.Content) > 1 {
			return "", fmt.Errorf("expected a list such as [%.40s=%.40s], not a mapping", n.Content[0].Value,
				n.Content[1].Value)
		}
		return name.read(p, n, path)
	}}
	// principal is the name of a user or a group. Those of an OIDC provider can contain commas, so a comma is
	// a mistake only in an unquoted name that is not an LDAP distinguished name.
	principal = kind[string]{format: formatName, read: func(p *parser, n *yaml.Node, path string) (string, error) {
		switch text, err := name.read(p, n, path); {
		case strings.Contains(text, ",") && n.Style == 0 && !strings.Contains(text, "="):
			return "", fmt.Errorf("%.40q contains a comma: write one name per item, as in [first, second], or quote "+
				"the name", text)
		case strings.HasPrefix(text, "@"):
			return "", fmt.Errorf(`%.40q begins with "@": list groups under "groups", without "@"`, text)
		default:
			return text, err
		}
	}}
	count = scalar("a whole number from 0", func(s string) (int, bool) {
		n, ok := parseNumber(s)
		// Programs write 12.0, but 1.000 may mean a thousand.
		return int(n), ok && n == math.Trunc(n) && n <= math.MaxInt32 && !strings.HasSuffix(s, ".000")
	}, strconv.Itoa)
	number  = scalar("a number such as 2 or 0.5", parseNumber, formatNumber)
	percent = scalar("a percentage such as 25%", func(s string) (float64, bool) {
		s, marked := strings.CutSuffix(s, "%")
		n, ok := parseNumber(strings.TrimSpace(s))
		return n, marked && ok
	}, func(n float64) string { return formatNumber(n) + "%" })
	boolean  = scalar("true or false", parseBool, strconv.FormatBool)
	duration = scalar("a duration such as 30s, 5m or 1h", parseDuration, formatDuration)
	memory   = scalar("a size such as 512m or 64g", parseMemory, formatMemory)
)

var (
	plainName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)
	decimal   = regexp.MustCompile(`^(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)
)

func formatName(s string) string {
	if _, isBool := parseBool(s); plainName.MatchString(s) && !isBool && !strings.EqualFold(s, "null") {
		return s
	}
	return strconv.Quote(s) // YAML has all of Go's escapes
}

func parseNumber(s string) (float64, bool) {
	n, err := strconv.ParseFloat(s, 64)
	return n, err == nil && decimal.MatchString(s)
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

func parseBool(s string) (value, ok bool) {
	switch strings.ToLower(s) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return false, false
}

// parseDuration returns milliseconds. It accepts the spellings of Go ("1m30s") and of Spark ("5min",
// "1d"), but no number without a unit.
func parseDuration(s string) (int64, bool) {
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

// parseMemory returns MiB. Units are powers of 1,024, as in Spark.
func parseMemory(s string) (int, bool) {
	n, err := config.ParseSize(s, config.Byte)
	return int(n / config.MiB), err == nil && (n == 0 || n >= config.MiB && !decimal.MatchString(s))
}

func formatMemory(mib int) string {
	if mib > 0 && mib%1024 == 0 {
		return fmt.Sprint(mib/1024, "g")
	}
	return fmt.Sprint(mib, "m")
}
