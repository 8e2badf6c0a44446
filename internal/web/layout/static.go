package layout

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"path"
	"strings"
)

// asset is a file of static/. Its name in links has a hash of its content, so that browsers keep it
// until it changes.
type asset struct {
	name    string
	content []byte
	kind    string
}

var (
	assets = loadAssets()
	kinds  = map[string]string{
		".css": "text/css;charset=utf-8", ".js": "text/javascript;charset=utf-8", ".svg": "image/svg+xml",
	}
)

func loadAssets() map[string]asset {
	entries, err := files.ReadDir("static")
	if err != nil {
		panic(err) // it is part of the program
	}
	out := map[string]asset{}
	for _, e := range entries {
		content, err := files.ReadFile("static/" + e.Name())
		if err != nil {
			panic(err)
		}
		sum, ext := sha256.Sum256(content), path.Ext(e.Name())
		out[e.Name()] = asset{strings.TrimSuffix(e.Name(), ext) + "." + hex.EncodeToString(sum[:5]) + ext, content, ext}
	}
	return out
}

// Asset returns the path of a file of static/, relative to the root.
func Asset(name string) string { return "static/" + assets[name].name }

// Static serves the files of all pages, below /static/.
//
// A file is found by its name without the hash too, or with that of another release: behind a load
// balancer a page may come from one master and its files from another during an upgrade.
func Static() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked := strings.TrimPrefix(r.URL.Path, "/static/")
		ext := path.Ext(asked)
		name := strings.TrimSuffix(asked, ext)
		a, ok := assets[asked]
		if !ok {
			a, ok = assets[strings.TrimSuffix(name, path.Ext(name))+ext]
		}
		if !ok {
			http.NotFound(w, r)
			return
		}
		h := w.Header()
		SetHeaders(h)
		h.Set("Content-Type", kinds[ext])
		h.Set("Cache-Control", "no-cache")
		if asked == a.name {
			h.Set("Cache-Control", "public, max-age=31536000, immutable")
		}
		_, _ = w.Write(a.content) // fails only if the client has disconnected
	})
}
