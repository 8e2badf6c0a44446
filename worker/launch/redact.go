package launch

import (
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/redact"
)

// RedactArgs hides the secrets of a command line: the values of key=value arguments whose key or
// value matches, with or without -D or --conf; the argument after an option whose name matches
// (--password x); matching JSON; and secrets in URLs. Spark's Utils.redactCommandLineArgs only
// knows -Dkey=value and would show the settings of a Python driver, which are arguments of
// SparkSubmit.
func RedactArgs(secret *regexp.Regexp, args []string) []string {
	if secret == nil {
		return slices.Clone(args)
	}
	out := make([]string, len(args))
	isValue := false // the previous argument is an option whose name matches
	for i, arg := range args {
		key, value, isPair := strings.Cut(arg, "=")
		isOption := strings.HasPrefix(arg, "-")
		switch {
		case isValue && !isOption, strings.HasPrefix(arg, "{") && secret.MatchString(arg):
			out[i] = config.Redacted
		case isPair:
			out[i] = redact.URLs(key + "=" + RedactValue(secret, key, value))
		default:
			out[i] = redact.URLs(arg)
		}
		isValue = isOption && !isPair && secret.MatchString(arg)
	}
	return out
}

// RedactValue returns the value of a setting or variable, or config.Redacted if its name or value
// matches secret, which may be nil. Other values are returned without the secrets that Firesteel recognizes.
func RedactValue(secret *regexp.Regexp, key, value string) string {
	if value != "" && (redact.AlwaysSecret(key) ||
		secret != nil && (secret.MatchString(key) || secret.MatchString(value))) {
		return config.Redacted
	}
	return redact.URLs(redact.Property(key, value))
}

// quoteArgs formats arguments as in Spark's launch headers: each in double quotes, without escapes.
func quoteArgs(args []string) string { return `"` + strings.Join(args, `" "`) + `"` }
