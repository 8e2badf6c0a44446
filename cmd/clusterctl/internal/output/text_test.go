package output

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
)

// Names of programs cannot control an operator's terminal, in any format.
func TestControlCharactersAreNotPrinted(t *testing.T) {
	t.Parallel()
	const evil = "ETL\x1b]0;owned\x07\x1b[2J\u009b31m\u202e\r\x00\x7f\xff\n0 workers"
	for _, format := range []string{"table", "wide", "json", "yaml"} {
		var out bytes.Buffer
		if err := (Printer{To: &out, Format: format}).Print(evilName(evil)); err != nil {
			t.Fatal(err)
		}
		if i := strings.IndexFunc(out.String(), func(r rune) bool {
			return r != '\n' && (r < ' ' || r >= 0x7F && r < 0xA0 || r == 0x202E && format != "yaml")
		}); i >= 0 {
			t.Errorf("%s: %q", format, out.String()[i:])
		}
		if !strings.Contains(out.String(), "ETL") || strings.Contains(out.String(), "\n0 workers") {
			t.Errorf("%s: %s", format, out.String())
		}
		var back map[string]string
		if format == "json" {
			if err := json.Unmarshal(out.Bytes(), &back); err != nil || back["name"] != strings.ToValidUTF8(evil,
				"\uFFFD") {
				t.Errorf("%v, read back as %q", err, back["name"])
			}
		}
	}
	if got := ErrorText(errors.New("there is no app " + evil)); got != Printable(got) {
		t.Errorf("an error: %q", got)
	}
}

type evilName string

func (n evilName) Table(t *Table) {
	t.Now = time.Now()
	t.Line("Name: %s", string(n))
	t.Rows([]string{"NAME", "|", "AGAIN"}, [][]string{{string(n), string(n)}})
}

// MarshalJSON implements json.Marshaler.
func (n evilName) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]string{"name": string(n)})
}

func TestPrintable(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"":                        "",
		"plain ü 日本 👩‍💻\t\n":      "plain ü 日本 👩‍💻\t\n",
		"\x1b[31m":                `\x1b[31m`,
		"\u009b31m \u2066":        `\x9b31m \u2066`,
		"\x9b\xff":                `\x9b\xff`,
		"a replaced \uFFFD stays": "a replaced \uFFFD stays",
	} {
		if got := Printable(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
	if got, want := printableLog("\x1b[31mred\x1b[0m\r\n\x1b[2J\x1b]0;x\x07", true),
		"\x1b[31mred\x1b[0m\r\n"+`\x1b[2J\x1b]0;x\x07`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := printableLog("\x1b[31mred\x1b[0m\n", false), "red\n"; got != want {
		t.Errorf("without colours: got %q, want %q", got, want)
	}
}
