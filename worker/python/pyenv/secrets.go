package pyenv

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/redact"
)

const (
	// minSecret is the length from which a value is hidden. Shorter ones occur in any output.
	minSecret = 4
	// maxLine is the length at which an unfinished line of output is written.
	maxLine = 64 << 10
)

// salt returns the cache's random bytes if a request may contain a secret, and otherwise nil.
func (c *Cache) salt(ctx context.Context, r *Request) ([]byte, error) {
	if len(r.Values) == 0 && !strings.Contains(r.Requirements, "://") {
		return nil, nil
	}
	path := filepath.Join(c.cfg.Dir, "salt")
	unlock, err := cachedir.Lock(ctx, path) // creates the file, readable only by the worker
	if err != nil {
		return nil, err
	}
	defer unlock()
	salt, err := os.ReadFile(path)
	if err != nil || len(salt) > 0 {
		return salt, err
	}
	salt = []byte(rand.Text())
	return salt, os.WriteFile(path, salt, 0o600)
}

// hider returns a function that replaces values with their ${NAME}, also in the encodings of URLs, and
// removes the credentials of other URLs.
func hider(values map[string]string) func(string) string {
	names := map[string]string{}
	for name, value := range values {
		decoded, _ := url.PathUnescape(value) // "" if it is not encoded
		for _, form := range []string{value, decoded, url.QueryEscape(value), url.PathEscape(value)} {
			if len(form) >= minSecret {
				names[form] = "${" + name + "}"
			}
		}
	}
	var pairs []string
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) }
	for _, form := range slices.SortedFunc(maps.Keys(names), longestFirst) {
		pairs = append(pairs, form, names[form])
	}
	replacer := strings.NewReplacer(pairs...)
	return func(text string) string { return redact.URLs(replacer.Replace(text)) }
}

// hidingWriter passes whole lines through hide. Its last line needs a flush.
type hidingWriter struct {
	to      io.Writer
	hide    func(string) string
	pending []byte
}

func (w *hidingWriter) Write(p []byte) (int, error) {
	w.pending = append(w.pending, p...)
	end := bytes.LastIndexByte(w.pending, '\n') + 1
	if len(w.pending)-end > maxLine {
		end = len(w.pending)
	}
	w.write(end)
	return len(p), nil
}

func (w *hidingWriter) flush() { w.write(len(w.pending)) }

func (w *hidingWriter) write(n int) {
	if n > 0 {
		_, _ = io.WriteString(w.to, w.hide(string(w.pending[:n]))) // a full disk must not block the installer
		w.pending = slices.Delete(w.pending, 0, n)
	}
}
