package fetch

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/user"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

// resolveWithoutHadoop returns the values of keys if there is no Hadoop to resolve them: from
// settings, or else from a plain core-site.xml.
func resolveWithoutHadoop(home Home, settings map[string]string, keys []string) (map[string]string, error) {
	all := map[string]string{}
	path, err := home.siteFile("core-site.xml")
	if err != nil {
		return nil, err
	}
	if path != "" {
		raw, err := textfile.ReadLenient(path)
		if err == nil {
			all, err = parseSiteFile(raw)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: cannot read %s without Hadoop in the Spark home: %w", ErrSettings, path, err)
		}
	}
	maps.Copy(all, settings)
	lookup := func(name string) (string, bool) {
		if variable, ok := strings.CutPrefix(name, "env."); ok {
			return home.Env.Lookup(variable)
		}
		if name == "user.name" {
			if u, err := user.Current(); err == nil {
				return u.Username, true
			}
		}
		value, ok := all[name]
		return value, ok
	}
	values := map[string]string{}
	for _, key := range keys {
		values[key] = strings.TrimSpace(expand(all[key], lookup))
	}
	return values, nil
}

// parseSiteFile reads a list of properties. It rejects everything else that Hadoop allows.
func parseSiteFile(raw []byte) (map[string]string, error) {
	var file struct {
		Property []struct {
			Name      string `xml:"name"`
			Value     string `xml:"value"`
			Final     string `xml:"final"`
			NameAttr  string `xml:"name,attr"`
			ValueAttr string `xml:"value,attr"`
			FinalAttr string `xml:"final,attr"`
		} `xml:"property"`
		Include []struct{} `xml:"include"`
		Nested  []struct{} `xml:"configuration"`
	}
	decoder := xml.NewDecoder(bytes.NewReader(raw))
	// ASCII is the same in the usual encodings. The decoder rejects other text that is not UTF-8.
	decoder.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	if err := decoder.Decode(&file); err != nil {
		return nil, err
	}
	if len(file.Include)+len(file.Nested) > 0 {
		return nil, errors.New("xi:include and nested configurations are not supported")
	}
	values, final := map[string]string{}, map[string]bool{}
	for _, p := range file.Property {
		if name := strings.TrimSpace(cmp.Or(p.Name, p.NameAttr)); !final[name] {
			values[name], final[name] = cmp.Or(p.Value, p.ValueAttr), cmp.Or(p.Final, p.FinalAttr) == "true"
		}
	}
	return values, nil
}
