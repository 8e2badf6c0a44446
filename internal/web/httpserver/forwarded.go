package httpserver

import (
	"cmp"
	"net/http"
	"strings"
)

// PublicHost returns the host, with its port, that the browser has requested: X-Forwarded-Host if a
// reverse proxy has set it, else Host.
func PublicHost(r *http.Request) string { return cmp.Or(forwarded(r, "Host"), r.Host) }

// PublicScheme returns the scheme by which the browser has reached this server or its reverse proxy.
func PublicScheme(r *http.Request) string {
	if r.TLS != nil || strings.EqualFold(forwarded(r, "Proto"), "https") {
		return "https"
	}
	return "http"
}

// PublicPrefix returns the path prefix that a reverse proxy has removed, without a trailing slash.
func PublicPrefix(r *http.Request) string {
	if prefix := strings.Trim(forwarded(r, "Prefix"), "/"); prefix != "" {
		return "/" + prefix
	}
	return ""
}

// forwarded returns the value of an X-Forwarded header that the outermost proxy has set.
func forwarded(r *http.Request, name string) string {
	first, _, _ := strings.Cut(r.Header.Get("X-Forwarded-"+name), ",")
	return strings.TrimSpace(first)
}
