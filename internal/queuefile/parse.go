// Package queuefile reads, writes and compares queue configurations in the form of the queue file,
// which is YAML or JSON. The file is described in docs/operations/queues.md.
package queuefile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/textfile"
	"github.com/xrash/smetrics"
	"go.yaml.in/yaml/v3"
)

// MaxSize is the maximum size of a queue file in bytes.
const MaxSize = 2 << 20

// ErrTooLarge is returned for a file of more than MaxSize bytes.
var ErrTooLarge = errors.New("the file is larger than 2 MiB")

const (
	// maxExpanded limits the bytes that are read after aliases have been expanded.
	maxExpanded = 4 * MaxSize
	// maxMergeDepth limits merge keys within merged mappings, which may form a cycle.
	maxMergeDepth = 16
)

// Error is a fault in a queue file.
type Error struct {
	Line  int // from 1
	Cause string
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Cause) }

func errorAt(n *yaml.Node, format string, args ...any) error {
	return &Error{n.Line, fmt.Sprintf(format, args...)}
}

// Parse returns the configuration in a queue file, with defaults for the keys that it omits. If the
// file is invalid, it returns ErrTooLarge or an *Error for the first fault.
func Parse(raw []byte) (*fsm.QueueConfig, error) {
	if len(raw) > MaxSize {
		return nil, ErrTooLarge
	}
	// Text that was copied from a web page may have no-break spaces, which YAML reads as letters.
	root, err := document(strings.ReplaceAll(textfile.Decode(raw), "\u00a0", " "))
	if err != nil {
		return nil, err
	}
	p := &parser{lines: map[place]int{}, queue: -1}
	c := &fsm.QueueConfig{Preemption: fsm.DefaultPreemption()}
	if err := readMapping(p, root, "", fileFields, c); err != nil {
		return nil, err
	}
	var fault *fsm.QueueConfigError
	if err := c.Validate(); errors.As(err, &fault) {
		line := cmp.Or(p.lines[place{fault.Index, fault.Field}], p.lines[place{fault.Index, ""}])
		return nil, &Error{line, fault.Error()}
	}
	return c, nil
}

// document returns the root of the only YAML document in a text.
func document(text string) (root *yaml.Node, err error) {
	control := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if i := strings.IndexFunc(text, control); i >= 0 {
		return nil, &Error{lineAt(text, i), fmt.Sprintf("control character %+.1q: expected a text file", text[i:])}
	}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var doc yaml.Node
		switch err := decoder.Decode(&doc); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, &Error{1, `the file is empty: list at least one queue under "queues"`}
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, syntaxError(text, err)
		case len(doc.Content) == 0 || isNull(doc.Content[0]):
		case root != nil:
			return nil, errorAt(&doc, "a second YAML document: list all queues in one document")
		default:
			root = doc.Content[0]
		}
	}
}

func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

var (
	yamlError     = regexp.MustCompile(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)$`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced`)
	codeFence     = regexp.MustCompile("(?m)^```")
	slashComment  = regexp.MustCompile(`(?m)^[ \t]*//`)
)

func syntaxError(text string, err error) error {
	parts := yamlError.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(parts[1])
	cause := parts[2]
	fence, comment := codeFence.FindStringIndex(text), slashComment.FindStringIndex(text)
	switch anchor := unknownAnchor.FindStringSubmatch(cause); {
	case anchor != nil:
		line = lineAt(text, max(0, strings.Index(text, "*"+anchor[1])))
	case fence != nil:
		line, cause = lineAt(text, fence[0]), "remove the Markdown code fence"
	case comment != nil:
		line, cause = lineAt(text, comment[0]), `comments begin with "#", not "//"`
	case strings.Contains(cause, "expected alphabetic or numeric character"):
		cause += `; write "*" in quotes`
	case strings.Contains(cause, "cannot start any token") && strings.Contains(text, "\t"):
		cause += "; indent with spaces, not tabs"
	case strings.Contains(cause, "did not find expected"):
		cause += "; check the indentation and brackets from this line on"
	}
	return &Error{max(line, 1), fmt.Sprintf("invalid YAML: %.200s", cause)}
}

// parser is the state of one Parse.
type parser struct {
	lines    map[place]int // of the keys that were read; the empty key is the mapping itself
	queue    int           // index of the queue that is being read, or -1
	expanded int           // bytes read so far
}

// place is a key as fsm.QueueConfigError names it.
type place struct {
	queue int
	key   string
}

// resolve follows an alias.
func (p *parser) resolve(n *yaml.Node) (*yaml.Node, error) {
	target := n
	if n.Kind == yaml.AliasNode {
		target = n.Alias
	}
	if p.expanded += 4 + len(target.Value); p.expanded > maxExpanded {
		return nil, errorAt(n, "aliases expand to more than 8 MiB")
	}
	return target, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping, followed by those that it merges with "<<".
func (p *parser) entries(n *yaml.Node, depth int) ([]entry, error) {
	if n.Kind != yaml.MappingNode || depth > maxMergeDepth {
		return nil, errorAt(n, `"<<" must refer to a mapping that does not contain itself`)
	}
	var own, merged []entry
	seen := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, keyErr := p.resolve(pair[0])
		value, err := p.resolve(pair[1])
		if err := cmp.Or(keyErr, err); err != nil {
			return nil, err
		}
		if first, ok := seen[key.Value]; ok {
			return nil, errorAt(pair[0], "duplicate key %.40q, first set on line %d", key.Value, first)
		}
		seen[key.Value] = key.Line
		if key.Tag != "!!merge" {
			own = append(own, entry{key, value})
		} else if merged, err = p.merged(value, depth+1); err != nil {
			return nil, err
		}
	}
	for _, e := range merged {
		if _, ok := seen[e.key.Value]; !ok {
			seen[e.key.Value], own = e.key.Line, append(own, e)
		}
	}
	return own, nil
}

// merged returns the entries of a mapping or of a list of mappings.
func (p *parser) merged(n *yaml.Node, depth int) (all []entry, err error) {
	if n.Kind != yaml.SequenceNode {
		return p.entries(n, depth)
	}
	for _, item := range n.Content {
		if item, err = p.resolve(item); err != nil {
			return nil, err
		}
		more, err := p.entries(item, depth)
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	return all, nil
}

// readMapping reads the keys of a mapping into a T. path is the mapping's own key; it is empty for the
// file and for a queue. A key without a value keeps its default, unless it is a limit.
func readMapping[T any](p *parser, n *yaml.Node, path string, fields []field[T], into *T) error {
	keys := make([]string, len(fields))
	for i, f := range fields {
		keys[i] = f.key
	}
	if n.Kind != yaml.MappingNode {
		return errorAt(n, `expected "key: value" pairs, with the keys %s`, strings.Join(keys, ", "))
	}
	entries, err := p.entries(n, 0)
	if err != nil {
		return err
	}
	p.lines[place{p.queue, path}] = n.Line
	for _, e := range entries {
		i := slices.Index(keys, e.key.Value)
		if i < 0 {
			return errorAt(e.key, "unknown key %.40q: %s", e.key.Value, suggest(e.key.Value, keys))
		}
		key := strings.TrimPrefix(path+"."+keys[i], ".")
		if !isNull(e.value) {
			err = fields[i].read(p, e.value, key, into)
		} else if e.value.Value == "" && isLimit(key) {
			return errorAt(e.key, "%s has no value: write one, or remove the key", key)
		}
		if err != nil && !errors.As(err, new(*Error)) {
			err = errorAt(e.value, "invalid %s: %v", key, err)
		}
		if err != nil {
			return err
		}
		p.lines[place{p.queue, key}] = e.key.Line
	}
	return nil
}

// isLimit reports whether a key is a limit or a guarantee, or an amount within one.
func isLimit(key string) bool {
	return strings.HasPrefix(key, "max") || strings.HasPrefix(key, "guaranteed")
}

// synonyms has the keys that other schedulers name differently.
var synonyms = map[string]string{"cpu": "cores", "cpus": "cores", "vcores": "cores", "vcpus": "cores",
	"mem": "memory", "ram": "memory"}

// suggest names the key that was probably meant, or else all keys.
func suggest(unknown string, keys []string) string {
	typed := strings.ToLower(unknown[:min(len(unknown), 40)])
	if key, ok := synonyms[typed]; ok && slices.Contains(keys, key) {
		typed = key
	}
	distance := func(key string) int { return smetrics.WagnerFischer(typed, strings.ToLower(key), 1, 1, 1) }
	nearest := slices.MinFunc(keys, func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
	if distance(nearest) <= max(2, len(nearest)/3) {
		return fmt.Sprintf("did you mean %q?", nearest)
	}
	return "the keys here are " + strings.Join(keys, ", ")
}

func readQueues(p *parser, n *yaml.Node, _ string, c *fsm.QueueConfig) (err error) {
	if n.Kind != yaml.SequenceNode {
		return errors.New(`expected a list whose items begin with "- name: NAME"`)
	}
	if len(n.Content) > fsm.MaxQueues {
		return fmt.Errorf("at most %d queues are supported", fsm.MaxQueues)
	}
	for i, item := range n.Content {
		q := fsm.NewQueue("")
		p.queue = i
		if item, err = p.resolve(item); err != nil {
			return err
		}
		if err := readMapping(p, item, "", queueFields, &q); err != nil {
			return err
		}
		if q.Name == "" {
			return errorAt(item, `the queue has no "name"`)
		}
		// Removing the last name from a list must not open the queue to everyone.
		line := cmp.Or(p.lines[place{i, "users"}], p.lines[place{i, "groups"}])
		if line != 0 && len(q.Users)+len(q.Groups) == 0 {
			return &Error{line, fmt.Sprintf(`queue %.63q lists no user or group: to admit everyone, write users: ["*"]`,
				q.Name)}
		}
		c.Queues = append(c.Queues, q)
	}
	p.queue = -1
	return nil
}
