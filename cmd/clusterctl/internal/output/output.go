// Package output prints results as tables, JSON or YAML. Text from the cluster cannot control the terminal.
package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Result is the result of a command. Its JSON encoding defines the json and yaml formats.
type Result interface {
	// Table renders the table and wide formats.
	Table(t *Table)
}

// With returns a Result for a value of another package, such as a view.
func With[V any](value V, render func(*Table, V)) Result { return rendered[V]{value, render} }

type rendered[V any] struct {
	value  V
	render func(*Table, V)
}

func (r rendered[V]) Table(t *Table) { r.render(t, r.value) }
func (r rendered[V]) data() any      { return r.value }

// Printer prints results in one format.
type Printer struct {
	To     io.Writer
	Format string // table, wide, json or yaml
	Colour bool
}

// Tabular reports whether the format is meant for users rather than for scripts.
func (p Printer) Tabular() bool { return p.Format == "table" || p.Format == "wide" }

// Print prints a result.
func (p Printer) Print(r Result) error { return p.print(r, "  ") }

// PrintNext prints one result of a stream: a line of JSON, or a YAML document with its marker.
func (p Printer) PrintNext(r Result) error {
	if p.Format == "yaml" {
		if _, err := io.WriteString(p.To, "---\n"); err != nil {
			return err
		}
	}
	return p.print(r, "")
}

func (p Printer) print(r Result, indent string) error {
	if p.Tabular() {
		t := &Table{Wide: p.Format == "wide", Colour: p.Colour, Now: time.Now()}
		r.Table(t)
		_, err := io.WriteString(p.To, t.String())
		return err
	}
	var value any = r
	if wrapper, ok := r.(interface{ data() any }); ok {
		value = wrapper.data()
	}
	if p.Format == "yaml" {
		return showYAML(p.To, value)
	}
	var doc strings.Builder
	e := json.NewEncoder(&doc)
	e.SetIndent("", indent)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return err
	}
	_, err := io.WriteString(p.To, printableJSON(doc.String()))
	return err
}

// showYAML writes the JSON in YAML's own form: the keys and their order are the same.
func showYAML(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(printableJSON(string(text))), &doc); err != nil { // JSON is YAML
		return fmt.Errorf("write YAML: %w", err)
	}
	block(&doc)
	var out strings.Builder
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := cmp.Or(e.Encode(&doc), e.Close()); err != nil {
		return fmt.Errorf("write YAML: %w", err)
	}
	_, err = io.WriteString(w, printableJSON(out.String())) // quoted strings have the escapes of JSON
	return err
}

// block has collections written in lines, and strings without quotes where they need none.
func block(n *yaml.Node) {
	n.Style = 0
	if n.Kind == yaml.ScalarNode && printableJSON(n.Value) != n.Value {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, child := range n.Content {
		block(child)
	}
}
