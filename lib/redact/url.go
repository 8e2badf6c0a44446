package redact

import (
	"net/url"
	"strings"
)

var (
	// urlPassword matches the password of https://user:password@host.
	urlPassword = rule{lazily(`(://[^/\s:@]*:)[^/\s]+@`), "${1}" + Mark + "@"}
	// quotedURLPassword is urlPassword for logs and JSON, where a double quote ends the URL.
	quotedURLPassword = rule{lazily(`(://[^/\s:@"]*:)[^/\s"]+@`), "${1}" + Mark + "@"}
	// urlToken matches a user name that is a token: one in an HTTP URL with no password, with GitHub's
	// placeholder for one, or of more characters than a name has.
	urlToken = rule{lazily(`(?i)(https?://)(?:[^/\s:@"?#]+(?::|:x-oauth-basic)?|[\w-]{32,}:[^/\s@"]*)@` +
		`([^/\s@",]*(?:[/\s",]|$))`), "${1}" + Mark + "@${2}"}
	// oraclePassword matches the password of jdbc:oracle:thin:user/password@host.
	oraclePassword = rule{lazily(`(jdbc:oracle:\w+:[^/\s:@]+/)(?:\\?"[^"]*"|[^\s@]+)@`), "${1}" + Mark + "@"}
	// urlScheme matches the beginning of a URL, with or without a host.
	urlScheme = lazily(`^[a-zA-Z][a-zA-Z0-9+.-]*:`)
	// urlSignature matches ?sig=value, &X-Amz-Signature=value and the like. JSON may escape the &.
	urlSignature = rule{lazily(`(?i)((?:[?&]|\\u0026)(?:sig|[\w\-]*signature)=)[^\s"',&\\]+`), "${1}" + Mark}
	// queryValue matches the value of any query parameter.
	queryValue = rule{lazily(`([?&][\w.-]+=)[^&\s]+`), "${1}" + Mark}
	// innerPassword matches a password that url.Parse does not find: one with a slash, or that of a URL
	// inside another one, as in jar:http://user:password@host/a.jar!/.
	innerPassword = rule{lazily(`(://[^/:@]*:)[^?]*@`), "${1}" + Mark + "@"}
)

// URLs returns a text without the passwords, tokens and signatures of the URLs in it.
func URLs(text string) string {
	return urlSignature.apply(oraclePassword.apply(urlPassword.apply(urlToken.apply(text))))
}

// URLsAndQueries is URLs that also removes the values of all query parameters.
func URLsAndQueries(text string) string {
	return queryValue.apply(urlPassword.apply(urlToken.apply(text)))
}

// HasURLPassword reports whether a text contains a URL with a password or a token.
func HasURLPassword(text string) bool {
	return urlPassword.expression().MatchString(text) || urlToken.expression().MatchString(text)
}

// URL returns one URL, which may be malformed, without anything that may be a credential: the password,
// a user name that is a token or an S3 key, and the values of the query.
func URL(resource string) string {
	scheme, _, ok := strings.Cut(resource, "://")
	if !ok {
		if !urlScheme().MatchString(resource) {
			return resource
		}
		scheme, _, _ = strings.Cut(resource, ":")
	}
	u, err := url.Parse(resource)
	if err != nil || u.Opaque != "" || u.Scheme == "" {
		if at := strings.LastIndexByte(resource, '@'); at >= 0 {
			rest := resource[at+1:]
			if strings.Contains(resource[:at], "?") { // the rest may be a part of the query
				rest = ""
			}
			resource = scheme + "://" + Mark + "@" + rest
		}
		resource, _, _ = strings.Cut(resource, "?")
		return resource
	}
	const hole = "xxxxx" // what URL.Redacted writes; Mark would be escaped
	if u.User != nil && (strings.HasPrefix(u.Scheme, "s3") || urlToken.expression().MatchString(u.String())) {
		u.User = url.User(hole)
	}
	query := u.Query()
	for name := range query {
		if query.Get(name) == "" { // the name itself may be a token
			query.Del(name)
		} else {
			query.Set(name, hole)
		}
	}
	u.RawQuery = query.Encode()
	return innerPassword.apply(strings.NewReplacer(hole+"@", Mark+"@", "="+hole, "="+Mark).Replace(u.Redacted()))
}
