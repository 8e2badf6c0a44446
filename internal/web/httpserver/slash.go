package httpserver

import (
	"net/http"
	"net/url"
	"path"
)

// AddSlash redirects to the same path with a slash at its end, as Spark's Jetty does. The address is
// relative and has the query, so that it works behind a proxy with a prefix.
func AddSlash(w http.ResponseWriter, r *http.Request) {
	to := url.URL{Path: "./" + path.Base(r.URL.Path) + "/", RawQuery: r.URL.RawQuery}
	w.Header().Set("Location", to.String())
	w.WriteHeader(http.StatusFound)
}
