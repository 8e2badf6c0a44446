package layout

import (
	"html/template"
	"net/http"
	"net/url"

	"github.com/firesteel/firesteel/internal/web/httpserver"
)

// problem is the data of an error page.
type problem struct {
	Root, Title, Text string
	Back              string // the page from which the request came; may be empty
	LogIn             bool   // whether another login may help
}

var problemPage = template.Must(template.New("problem").Parse(`<div class="page-ask ask"><h1>{{.Title}}</h1>
<p class="note bad" role="alert">{{.Text}}</p>
<p class="bar">{{with .Back}}<a class="btn" href="{{.}}">Go back</a>{{end}}<a class="btn" href="{{.Root}}">Overview</a>
{{if .LogIn}}<a class="btn" href="{{.Root}}login/">Log in</a>{{end}}</p></div>`))

// WriteError responds with a page that has an error and the way back.
func WriteError(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	p := problem{Root: Root(r), Title: title, Text: text, LogIn: status == http.StatusUnauthorized}
	if from, err := url.Parse(r.Referer()); err == nil && from.Host == httpserver.PublicHost(r) {
		// The login page only passes on a logged-in user, who would come back here.
		if !from.Query().Has("next") {
			p.Back = from.String()
		}
	}
	main, err := Render(problemPage, "problem", p)
	if err != nil {
		http.Error(w, text, status)
		return
	}
	Write(w, status, Frame{Root: p.Root, Title: title, Main: main})
}

var errorTitles = map[int]string{
	http.StatusUnauthorized: "Not logged in",
	http.StatusForbidden:    "Permission denied",
	http.StatusNotFound:     "Not found",
}

// ErrorPages returns a handler that shows the plain-text errors of next to a browser as pages.
func ErrorPages(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !httpserver.WantsPage(r) {
			next.ServeHTTP(w, r)
			return
		}
		status, text := httpserver.CatchTextError(next, w, r)
		if status == 0 {
			return
		}
		title, ok := errorTitles[status]
		if !ok {
			title = "Request failed"
		}
		WriteError(w, r, status, title, text)
	})
}
