// Package yamlfile reads configuration files that users type in YAML or JSON. Its errors have a line and a
// cause, and it rejects unknown keys.
package yamlfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/xrash/smetrics"
	"go.yaml.in/yaml/v3"
)

// MaxSize is the maximum size of a file in bytes.
const MaxSize = 2 << 20

// ErrTooLarge is returned for a file of more than MaxSize bytes.
var ErrTooLarge = errors.New("the file is larger than 2 MiB")

const (
	// maxExpanded limits the bytes that are read after aliases have been expanded.
	maxExpanded = 4 * MaxSize
	// maxMergeDepth limits merge keys within merged mappings, which may form a cycle.
	maxMergeDepth = 16
	maxWarnings   = 100
)

// Error is a fault in a file.
type Error struct {
	Line  int // from 1
	Cause string
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Cause) }

// ErrorAt returns an *Error for the line of a node.
func ErrorAt(n *yaml.Node, format string, args ...any) error {
	return &Error{n.Line, fmt.Sprintf(format, args...)}
}

// Document returns the root of the only YAML document in a file. noun is what the file lists, such as "queue".
func Document(raw []byte, noun string) (root *yaml.Node, err error) {
	if len(raw) > MaxSize {
		return nil, ErrTooLarge
	}
	decoded, err := textfile.Decode(raw)
	if invalid, ok := errors.AsType[*textfile.LineError](err); ok {
		return nil, &Error{invalid.Line, invalid.Err.Error()}
	}
	text := string(decoded)
	control := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if i := strings.IndexFunc(text, control); i >= 0 {
		return nil, &Error{lineAt(text, i), fmt.Sprintf("control character %+.1q: expected a text file in UTF-8",
			text[i:])}
	}
	if json.Valid([]byte(text)) {
		text = jsonEscape.ReplaceAllStringFunc(text, asYAMLEscape)
	}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var doc yaml.Node
		switch err := decoder.Decode(&doc); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, &Error{1, fmt.Sprintf(`the file is empty: list at least one %s under "%[1]ss"`, noun)}
		case errors.Is(err, io.EOF):
			return root, checkSpaces(root)
		case err != nil:
			return nil, syntaxError(text, err)
		case len(doc.Content) == 0 || isNull(doc.Content[0]):
		case root != nil:
			return nil, ErrorAt(&doc, "a second YAML document: list all %ss in one document", noun)
		default:
			root = doc.Content[0]
		}
	}
}

// noBreakSpace is common in text that was copied from a web page. YAML reads it as a letter.
const (
	noBreakSpace      = "\u00a0"
	noBreakSpaceCause = "no-break space (U+00A0): replace it with a space, or write the value in quotes"
)

// checkSpaces returns an error for a no-break space in a key or value without quotes.
func checkSpaces(n *yaml.Node) error {
	if n.Style == 0 && strings.Contains(n.Value, noBreakSpace) {
		return &Error{n.Line, noBreakSpaceCause}
	}
	for _, child := range n.Content {
		if err := checkSpaces(child); err != nil {
			return err
		}
	}
	return nil
}

// jsonEscape matches an escape sequence of JSON. A surrogate pair is one match.
var jsonEscape = regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\.`)

// asYAMLEscape replaces the two escape sequences of JSON that the YAML parser rejects.
func asYAMLEscape(escape string) string {
	var text string
	if escape != `\/` && len(escape) == 2 || json.Unmarshal([]byte(`"`+escape+`"`), &text) != nil {
		return escape
	}
	return strings.Trim(strconv.QuoteToASCII(text), `"`)
}

func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

var (
	yamlError     = regexp.MustCompile(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)$`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced`)
	codeFence     = regexp.MustCompile("(?m)^```")
	slashComment  = regexp.MustCompile(`(?m)^[ \t]*//`)
	// bareNoBreak matches a no-break space that no quote or comment precedes in its line.
	bareNoBreak = regexp.MustCompile(`(?m)^[^"'#\n]*` + noBreakSpace)
)

func syntaxError(text string, err error) error {
	parts := yamlError.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(parts[1])
	cause := parts[2]
	fence, comment := codeFence.FindStringIndex(text), slashComment.FindStringIndex(text)
	noBreak := bareNoBreak.FindStringIndex(text)
	switch anchor := unknownAnchor.FindStringSubmatch(cause); {
	case anchor != nil:
		line = lineAt(text, max(0, strings.Index(text, "*"+anchor[1])))
	case fence != nil:
		line, cause = lineAt(text, fence[0]), "remove the Markdown code fence"
	case comment != nil:
		line, cause = lineAt(text, comment[0]), `comments begin with "#", not "//"`
	case noBreak != nil:
		line = lineAt(text, noBreak[0])
		cause = noBreakSpaceCause
	case strings.Contains(cause, "expected alphabetic or numeric character"):
		cause += `; write "*" in quotes`
	case strings.Contains(cause, "cannot start any token") && strings.Contains(text, "\t"):
		cause += "; indent with spaces, not tabs"
	case strings.Contains(cause, "cannot start any token") && strings.Contains(text, ": @"):
		cause += `; write a value that begins with "@" in quotes`
	case strings.Contains(cause, "did not find expected"):
		cause += "; check the indentation and brackets from this line on"
	}
	return &Error{max(line, 1), fmt.Sprintf("invalid YAML: %.200s", cause)}
}

// Parser is the state of reading one file, which has one list of items.
type Parser struct {
	// NeedsValue reports whether a key must not be empty, because its default would be the opposite of what the
	// author meant.
	NeedsValue func(path string) bool
	// AllowsEmpty makes such an empty key a warning instead of an error.
	AllowsEmpty bool
	// Required reports whether a key has no default, so that it must not be null. It may be nil.
	Required func(path string) bool
	// Warnings are the likely mistakes that were read, up to maxWarnings.
	Warnings []string

	lines    map[place]int // of the keys that were read; the empty key is the mapping itself
	item     int           // 1 + the index of the item that is being read; 0 outside the list
	expanded int           // bytes read so far
}

type place struct {
	item int
	key  string
}

// Warn adds a warning for the line of a node, once even if aliases repeat the node.
func (p *Parser) Warn(n *yaml.Node, format string, args ...any) {
	if len(p.Warnings) >= maxWarnings {
		return
	}
	if text := ErrorAt(n, format, args...).Error(); !slices.Contains(p.Warnings, text) {
		p.Warnings = append(p.Warnings, text)
	}
}

// Line returns the line of a key of the item with an index, which is -1 for keys outside the list. The empty
// key is the item itself. It returns 0 if the key was not read.
func (p *Parser) Line(index int, path string) int { return p.lines[place{index + 1, path}] }

// ReadItems calls read for each item of the file's list, whose items have a name.
func (p *Parser) ReadItems(n *yaml.Node, read func(index int, item *yaml.Node) error) error {
	if n.Kind != yaml.SequenceNode {
		return errors.New(`expected a list whose items begin with "- name: NAME"`)
	}
	defer func() { p.item = 0 }()
	for i, item := range n.Content {
		p.item = i + 1
		item, err := p.Resolve(item)
		if err == nil {
			err = read(i, item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Resolve follows an alias.
func (p *Parser) Resolve(n *yaml.Node) (*yaml.Node, error) {
	target := n
	if n.Kind == yaml.AliasNode {
		target = n.Alias
	}
	if p.expanded += 4 + len(target.Value); p.expanded > maxExpanded {
		return nil, ErrorAt(n, "aliases expand to more than 8 MiB")
	}
	return target, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping, followed by those that it merges with "<<".
func (p *Parser) entries(n *yaml.Node, depth int) ([]entry, error) {
	if n.Kind != yaml.MappingNode || depth > maxMergeDepth {
		return nil, ErrorAt(n, `"<<" must refer to a mapping that does not contain itself`)
	}
	var own, merged []entry
	seen := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, keyErr := p.Resolve(pair[0])
		value, err := p.Resolve(pair[1])
		if err := cmp.Or(keyErr, err); err != nil {
			return nil, err
		}
		if first, ok := seen[key.Value]; ok {
			return nil, ErrorAt(pair[0], "duplicate key %.40q, first set on line %d", key.Value, first)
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
func (p *Parser) merged(n *yaml.Node, depth int) (all []entry, err error) {
	if n.Kind != yaml.SequenceNode {
		return p.entries(n, depth)
	}
	for _, item := range n.Content {
		if item, err = p.Resolve(item); err != nil {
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

// ReadMapping reads the keys of a mapping into a T. path is the mapping's own key; it is empty for the
// file and for an item. A key without a value keeps its default, unless it needs one.
func ReadMapping[T any](p *Parser, n *yaml.Node, path string, fields []Field[T], into *T) error {
	keys := make([]string, len(fields))
	for i, f := range fields {
		keys[i] = f.Key
	}
	if n.Kind != yaml.MappingNode {
		return ErrorAt(n, `expected "key: value" pairs, with the keys %s`, strings.Join(keys, ", "))
	}
	entries, err := p.entries(n, 0)
	if err != nil {
		return err
	}
	if p.lines == nil {
		p.lines = map[place]int{}
	}
	p.lines[place{p.item, path}] = n.Line
	for _, e := range entries {
		i := slices.Index(keys, e.key.Value)
		if i < 0 {
			return ErrorAt(e.key, "unknown key %.40q: %s", e.key.Value, Suggest(e.key.Value, keys))
		}
		key := strings.TrimPrefix(path+"."+keys[i], ".")
		if !isNull(e.value) {
			err = fields[i].Read(p, e.value, key, into)
		} else if p.Required != nil && p.Required(key) {
			return ErrorAt(e.key, "%s has no value: it is required", key)
		} else if e.value.Value == "" && p.NeedsValue(key) {
			if !p.AllowsEmpty {
				return ErrorAt(e.key, "%s has no value: write one, or remove the key", key)
			}
			p.Warn(e.key, "%s has no value and is ignored: write one, or remove the key", key)
		}
		if err != nil && !errors.As(err, new(*Error)) {
			err = ErrorAt(e.value, "invalid %s: %v", key, err)
		}
		if err != nil {
			return err
		}
		p.lines[place{p.item, key}] = e.key.Line
	}
	return nil
}

// synonyms has the keys that other schedulers name differently.
var synonyms = map[string]string{"cpu": "cores", "cpus": "cores", "vcores": "cores", "vcpus": "cores",
	"mem": "memory", "ram": "memory"}

// Suggest names the key that was probably meant, or else all keys.
func Suggest(unknown string, keys []string) string {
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

// Texts returns the kind of a mapping from keys to texts. text converts a value that is not null, or returns
// why the entry is invalid.
func Texts(text func(p *Parser, key string, value *yaml.Node) (string, error)) Kind[map[string]string] {
	read := func(p *Parser, n *yaml.Node, path string) (map[string]string, error) {
		if n.Kind != yaml.MappingNode {
			return nil, errors.New(`expected "key: value" pairs`)
		}
		entries, err := p.entries(n, 0)
		texts := map[string]string{}
		for _, e := range entries {
			if isNull(e.value) {
				return nil, ErrorAt(e.key, "invalid %s.%.40s: expected one value", path, e.key.Value)
			}
			value, err := text(p, e.key.Value, e.value)
			if err != nil {
				return nil, ErrorAt(e.key, "invalid %s.%.40s: %v", path, e.key.Value, err)
			}
			texts[e.key.Value], p.lines[place{p.item, path + "." + e.key.Value}] = value, e.key.Line
		}
		return texts, err
	}
	return Kind[map[string]string]{Read: read, Format: func(texts map[string]string) string {
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(texts)) {
			pairs = append(pairs, FormatName(key)+": "+FormatName(texts[key]))
		}
		return Flow(pairs)
	}}
}

// Flow returns "key: value" pairs as a mapping on one line, or "" if there are none.
func Flow(pairs []string) string {
	if len(pairs) == 0 {
		return ""
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}
