package sparkenv

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file decides whether a daemon may start although a part of its configuration is skipped.

var (
	securityProperty = regexp.MustCompile(`spark\.[\w.]*(?i:auth|secret|ssl|crypt|sasl|acls|filters|oidc|redaction|` +
		`runAs|isolateUsers|uidBase|allowedAppResource|killEnabled|rest\.(?:enabled|host)|allow\.mode|ui\.hosts|` +
		`protectDrivers|security)[\w.]*`)
	// securityStatement matches what protects a daemon, and what loads settings from another place.
	securityStatement = regexp.MustCompile(`(?m)\b(_SPARK_AUTH_SECRET|_SPARK_SSL_\w+|FIRESTEEL_\w*(?:TOKEN|KEY)\w*|` +
		`(?:SPARK|FIRESTEEL)_CONF_DIR)=|(?:^|[;&|{]|\b(?:then|else|do)\s)\s*(umask|source|eval|\.)\s`)
	// expandedOptions matches the assignment of a daemon's JVM options with an expansion.
	expandedOptions = regexp.MustCompile(`(?:SPARK_(?:DAEMON_JAVA|MASTER|WORKER)_OPTS|JAVA_(?:TOOL_)?OPTIONS)` +
		"\\+?=.*[$`]")
	commentLine = regexp.MustCompile(`(?m)^\s*#.*$`)
)

// SecurityProperty returns the first name in a text that is that of a Spark property for authentication,
// encryption or access control, or "" if there is none. Comment lines do not count.
func SecurityProperty(text string) string {
	return securityProperty.FindString(commentLine.ReplaceAllString(text, ""))
}

// securitySetting returns the name of a security setting that the skipped end of a script may contain,
// or "" if there is none.
func securitySetting(script, skipped string) string {
	skipped = commentLine.ReplaceAllString(skipped, "")
	if name := SecurityProperty(skipped); name != "" {
		return name
	}
	switch m := securityStatement.FindStringSubmatch(skipped); {
	case m != nil && m[2] == ".":
		return "source"
	case m != nil:
		return m[1] + m[2]
	case expandedOptions.MatchString(skipped): // the property may be in a variable that was set before
		return SecurityProperty(script)
	}
	return ""
}

// tolerate handles a syntax error as Spark's scripts do: the commands before it take effect, and the rest is
// skipped. It logs a warning, or returns an error if the rest may contain security settings.
func (s *script) tolerate(syntax *syntaxError) error {
	lines := slices.Collect(strings.Lines(s.text))
	valid := len(lines) - 1
	if syntax.line > 0 {
		valid = min(valid, syntax.line-1)
	}
	for valid > 0 && checkSyntax([]byte(strings.Join(lines[:valid], "")), s.env) != nil {
		valid--
	}
	if name := securitySetting(s.text, strings.Join(lines[valid:], "")); name != "" {
		return fmt.Errorf("%w; skipping it from line %d would skip %s, which can affect security", syntax, valid+1,
			name)
	}
	WarnOnce("spark-env.sh is applied only up to a syntax error", "file", s.path, "first_skipped_line", valid+1,
		"error", syntax.Error())
	return nil
}

var warned sync.Map

// WarnOnce logs a warning about the configuration unless this process has already logged it. The same files
// are read for several purposes.
func WarnOnce(message string, fields ...any) {
	if _, repeated := warned.LoadOrStore(fmt.Sprint(message, fields), true); !repeated {
		slog.Warn(message, fields...)
	}
}
