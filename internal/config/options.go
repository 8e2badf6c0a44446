package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/sparkenv"
)

// SplitOptions cuts an option string into arguments as Spark's launcher does
// (CommandBuilderUtils.parseOptionString): blanks separate, single and double
// quotes group, a backslash escapes the next character outside single quotes.
// An open quote is ErrMalformed.
func SplitOptions(s string) ([]string, error) {
	var opts []string
	var b strings.Builder
	var inOpt, inSingle, inDouble, escape bool
	for _, c := range s {
		switch {
		case escape:
			b.WriteRune(c)
			escape = false
			inOpt = true
		case c == '\\':
			if inSingle {
				b.WriteRune(c)
			} else {
				escape = true
				inOpt = true
			}
		case c == '\'' && !inDouble:
			inSingle = !inSingle
			inOpt = true
		case c == '"' && !inSingle:
			inDouble = !inDouble
			inOpt = true
		case strings.ContainsRune(" \t\n\r\f\v", c) && !inSingle && !inDouble:
			if inOpt {
				opts = append(opts, b.String())
				b.Reset()
				inOpt = false
			}
		default:
			b.WriteRune(c)
			inOpt = true
		}
	}
	if escape || inSingle || inDouble {
		return nil, fmt.Errorf("%w option string, unterminated quote or trailing backslash: %s", ErrMalformed, s)
	}
	if inOpt {
		opts = append(opts, b.String())
	}
	return opts, nil
}

// systemProperties collects the -Dkey=value options of the named variables.
// Later variables, and later options in one, win, as on a java command line.
// Other JVM options (heap, GC) do not apply to a Go process and are skipped.
func systemProperties(env Env, variables ...string) (map[string]string, error) {
	props := make(map[string]string)
	for _, name := range variables {
		opts, err := SplitOptions(env.Get(name))
		if err != nil && slices.Contains(generalJVMVariables, name) {
			if err := skipMalformed("environment variable "+name, env.Get(name), err); err != nil {
				return nil, err
			}
		} else if err != nil {
			return nil, fmt.Errorf("environment variable %s: %w", name, err)
		}
		addSystemProperties(props, opts)
	}
	return props, nil
}

const lastJVMOptions = "_JAVA_OPTIONS"

// generalJVMVariables hold options for every JVM of a host or session, not just for Spark's daemons.
var generalJVMVariables = []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", lastJVMOptions}

// skipMalformed logs that a daemon ignores options that are meant for all JVMs, since they cannot be split. It
// returns an error instead if they contain a security setting. Neither shows the text, which can hold secrets.
func skipMalformed(source, text string, _ error) error {
	const problem = "unterminated quote or trailing backslash"
	if name := sparkenv.SecurityProperty(text); name != "" {
		return fmt.Errorf("%s: %w option string, %s; it cannot be ignored because it sets %s", source, ErrMalformed,
			problem, name)
	}
	sparkenv.WarnOnce("JVM options ignored by the daemon, and Spark processes may not start", "source", source,
		"reason", problem)
	return nil
}

func addSystemProperties(props map[string]string, options []string) {
	for _, option := range options {
		def, ok := strings.CutPrefix(option, "-D")
		if key, value, _ := strings.Cut(def, "="); ok && key != "" {
			props[key] = value
		}
	}
}
