package proxy

import (
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"
)

// refusePath returns the reason why a path below the pages of a program is not asked for; "" if it
// is. The path is without escapes: what is sent to the program is made from it, so that the program
// sees what was checked.
func refusePath(rest string) string {
	if !utf8.ValidString(rest) || strings.ContainsFunc(rest, unicode.IsControl) || strings.ContainsAny(rest, `;\`) ||
		strings.Contains(rest, "//") {
		// Jetty ignores what follows a semicolon.
		return "The path contains characters that are not valid in a Spark UI path."
	}
	for segment := range strings.SplitSeq(rest, "/") {
		switch {
		case segment == "." || segment == "..":
			return "The path has a segment " + segment + "."
		case strings.EqualFold(segment, "kill"):
			return "Jobs and stages cannot be killed through a master. Use the driver's own address if it is " +
				"reachable, or kill the application on its page here."
		}
	}
	return ""
}

// up returns the relative reference from a path below the pages of a program to their root, without
// a slash at its end: "." or "../..". Links that begin with it work below any prefix.
func up(rest string) string {
	n := strings.Count(rest, "/") - 1
	if n <= 0 {
		return "."
	}
	return strings.Repeat("../", n-1) + ".."
}

// rewriteLocation returns the target of a redirect as a reference relative to the path that was
// asked for. ok is false for a redirect to another site.
//
// A driver with spark.ui.reverseProxy has its own idea of the address by which a browser reaches it:
// what precedes /proxy/ID/ does not matter.
func rewriteLocation(t *target, rest, location string) (relative string, ok bool) {
	u, err := url.Parse(location)
	if err != nil || u.Opaque != "" {
		return "", false
	}
	here := *t.url
	here.Path = rest
	u = here.ResolveReference(u)
	path := u.EscapedPath()
	if _, below, found := strings.Cut(path, "/proxy/"+url.PathEscape(t.id)+"/"); found {
		path = "/" + below
	} else if u.Hostname() != t.url.Hostname() {
		return "", false
	}
	if strings.Contains(path, "//") || !strings.HasPrefix(path, "/") {
		return "", false
	}
	relative = up(rest) + path
	if u.RawQuery != "" {
		relative += "?" + u.RawQuery
	}
	if u.Fragment != "" {
		relative += "#" + u.EscapedFragment()
	}
	return relative, true
}
