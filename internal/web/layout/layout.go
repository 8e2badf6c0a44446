package layout

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed frame.html partials.html static
var files embed.FS

var frame = template.Must(template.New("frame").Funcs(functions).ParseFS(files, "frame.html", "partials.html"))

// Frame is a page: what surrounds it, and its parts, which are HTML already.
type Frame struct {
	Root  string // of links: the way from this page to "/", see Root
	Title string // of the window
	Class string // of <body>
	// Live is the stream of the page's changes, relative to Root; empty for a page that stays as it
	// is. Elsewhere in the page an element is kept up to date if the stream sends one with its id.
	Live string

	Brand string // top left; "Firesteel" if empty
	Nav   []Link
	// Account is the user who has logged in, such as "ana (viewer)"; empty if there is none.
	Account string
	Find    bool          // whether /find/ is served here
	Head    template.HTML // the line below: what must be seen on every page
	AsOf    int64         // when the page was made, ms since the epoch; 0: not shown
	Main    template.HTML
	Foot    []Link
}

// Link is a link to a page of the same port, or a text where URL is empty.
type Link struct {
	Text, URL string // URL is relative to Frame.Root
	Count     string // behind the text
	Current   bool   // it is the page that is shown
}

// MustParse returns the templates of some files, which may use functions and partials.html.
func MustParse(fsys fs.FS, patterns ...string) *template.Template {
	t := template.Must(template.New("").Funcs(functions).ParseFS(files, "partials.html"))
	return template.Must(t.ParseFS(fsys, patterns...))
}

// Render executes a template.
func Render(t *template.Template, name string, data any) (template.HTML, error) {
	var b bytes.Buffer
	if err := t.ExecuteTemplate(&b, name, data); err != nil {
		return "", fmt.Errorf("render %s: %w", name, err)
	}
	return template.HTML(b.String()), nil //nolint:gosec // html/template has escaped it
}

// Nav renders the links to the pages, the element #nav, for a stream of changes.
func Nav(f Frame) (template.HTML, error) { return Render(frame, "nav", f) }

// Write answers a request with a page.
func Write(w http.ResponseWriter, status int, f Frame) {
	var b bytes.Buffer
	if err := frame.ExecuteTemplate(&b, "frame", f); err != nil {
		http.Error(w, "failed to render the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	SetHeaders(w.Header())
	w.Header().Set("Content-Type", "text/html;charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(b.Bytes()) // fails only if the client has disconnected
}

// policy allows a page nothing but files and data of its own port.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; frame-ancestors 'self'; base-uri 'none'"

// SetHeaders sets the headers that protect a page from what it shows and from pages of other sites.
func SetHeaders(h http.Header) {
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "SAMEORIGIN")
	h.Set("Referrer-Policy", "same-origin")
}

// maxDepth bounds what a path of many slashes adds to each link.
const maxDepth = 16

// Root returns the relative path from a requested page to "/", such as "./" or "../". A proxy in
// front may serve the pages below any prefix.
func Root(r *http.Request) string {
	depth := strings.Count(r.URL.EscapedPath(), "/") - 1
	if depth <= 0 {
		return "./"
	}
	return strings.Repeat("../", min(depth, maxDepth))
}
