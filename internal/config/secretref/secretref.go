// Package secretref defines how submissions refer to the secrets of users and groups.
//
// Its errors never quote a reference, which may be a password that was given by mistake.
package secretref

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// PropertyPrefix begins the Spark properties that bind a variable to a secret, as in
	// spark.firesteel.secret.PGPASSWORD=db-password.
	PropertyPrefix = "spark.firesteel.secret."
	// ListProperty has comma-separated bindings. Unlike other properties, it reaches the masters from a
	// driver in client mode.
	ListProperty = "spark.executorEnv.FIRESTEEL_SECRETS"
	// NamesVariable lists the variables of a process that hold secrets, separated by commas.
	NamesVariable = "FIRESTEEL_SECRET_VARIABLES"
	// MaxBindings limits the secrets of one submission.
	MaxBindings = 32
)

// Binding assigns a secret to an environment variable.
type Binding struct {
	Variable string
	Group    string // empty for the submitter's own secret
	Name     string
}

// Reference returns NAME, or GROUP/NAME for the secret of a group.
func (b Binding) Reference() string {
	if b.Group == "" {
		return b.Name
	}
	return b.Group + "/" + b.Name
}

// String returns VARIABLE=REFERENCE.
func (b Binding) String() string { return b.Variable + "=" + b.Reference() }

var (
	nameSyntax     = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	variableSyntax = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`)
	// reserved matches variables that the worker sets, that select programs, or whose values Spark or the
	// JVM copy into logs and properties.
	reserved = regexp.MustCompile(`^(_?SPARK_.*|PYSPARK_.*|FIRESTEEL_.*|LD_.*|.*JAVA_(TOOL_)?OPTIONS|JAVA_HOME|` +
		`CLASSPATH|PYTHONPATH|PATH|HOME|USER|LOGNAME|PWD|TMPDIR)$`)
)

// CheckName returns an error for an invalid name of a secret.
func CheckName(name string) error {
	if !nameSyntax.MatchString(name) {
		return errors.New("invalid secret name: use 1 to 128 letters, digits, '.', '_' or '-', beginning with a " +
			"letter or digit")
	}
	return nil
}

// Split returns the group and the name of a reference. The name of a group may contain slashes.
func Split(reference string) (group, name string) {
	if i := strings.LastIndexByte(reference, '/'); i > 0 {
		return reference[:i], reference[i+1:]
	}
	return "", reference
}

// Parse parses VARIABLE=NAME or VARIABLE=GROUP/NAME.
func Parse(text string) (Binding, error) {
	variable, reference, ok := strings.Cut(text, "=")
	b := Binding{Variable: strings.TrimSpace(variable)}
	b.Group, b.Name = Split(strings.TrimSpace(reference))
	switch {
	case !ok || !variableSyntax.MatchString(b.Variable):
		return b, errors.New("invalid secret reference: use VARIABLE=NAME or VARIABLE=GROUP/NAME, with a variable " +
			"of letters, digits and '_'")
	case reserved.MatchString(b.Variable):
		return b, fmt.Errorf("invalid secret reference: the variable %s is reserved", b.Variable)
	}
	if err := CheckName(b.Name); err != nil {
		return b, fmt.Errorf("variable %s: %w", b.Variable, err)
	}
	return b, nil
}

// ParseAll parses the bindings of one submission, and returns them by variable, without duplicates.
func ParseAll(texts []string) ([]Binding, error) {
	byVariable := map[string]Binding{}
	for _, text := range texts {
		b, err := Parse(text)
		if err != nil {
			return nil, err
		}
		if other, ok := byVariable[b.Variable]; ok && other != b {
			return nil, fmt.Errorf("invalid secret reference: the variable %s has two secrets", b.Variable)
		}
		if byVariable[b.Variable] = b; len(byVariable) > MaxBindings {
			return nil, fmt.Errorf("too many secrets: a submission can use at most %d", MaxBindings)
		}
	}
	return slices.SortedFunc(maps.Values(byVariable), func(a, b Binding) int {
		return strings.Compare(a.Variable, b.Variable)
	}), nil
}

// FromProperties returns the unparsed bindings of the properties that begin with PropertyPrefix.
func FromProperties(properties map[string]string) (texts []string) {
	for key, value := range properties {
		if variable, ok := strings.CutPrefix(key, PropertyPrefix); ok {
			texts = append(texts, variable+"="+value)
		}
	}
	slices.Sort(texts)
	return texts
}
