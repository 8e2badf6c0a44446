package driverspec

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// The values for ${NAME} in requirements travel apart from the text, under names that are redacted
// wherever settings are shown (redact.AlwaysSecret). A worker inserts them when it builds the environment.
const (
	// RequirementsSecretKey followed by NAME is the Spark property with the value of ${NAME}.
	RequirementsSecretKey = appconf.PythonRequirementsKey + ".secret."
	// RequirementsVariable carries an application's requirements to its executors. A driver sends the
	// masters its spark.executorEnv.* settings, but not its other properties.
	RequirementsVariable = "FIRESTEEL_REQUIREMENTS"
	// RequirementsSecretVariable followed by NAME does the same for the value of ${NAME}.
	RequirementsSecretVariable = RequirementsVariable + "_SECRET_"

	executorEnv = "spark.executorEnv."
)

// reference matches the variable references that pip and uv expand.
var reference = regexp.MustCompile(`\$\{[A-Z0-9_]+\}`)

func referenceName(text string) string { return text[len("${") : len(text)-len("}")] }

// BindRequirements adds the values of the variables that the requirements among properties refer to,
// unless they are already there. It runs on the client. As for pip, an empty variable is unset.
func BindRequirements(properties map[string]string, getenv func(name string) string) error {
	values := RequirementsValues(properties)
	for _, key := range []string{appconf.PythonRequirementsKey, executorEnv + RequirementsVariable} {
		for _, found := range reference.FindAllString(strings.Join(logicalLines(properties[key]), "\n"), -1) {
			name := referenceName(found)
			if values[name] != "" {
				continue
			}
			if _, err := expand(found, getenv); err != nil {
				return err
			}
			properties[RequirementsSecretKey+name] = getenv(name)
		}
	}
	return nil
}

// RequirementsValues returns the values for ${NAME} by name, from a driver's properties or an
// executor's environment.
func RequirementsValues(settings map[string]string) map[string]string {
	values := map[string]string{}
	for _, prefix := range []string{RequirementsSecretVariable, executorEnv + RequirementsSecretVariable,
		RequirementsSecretKey} {
		for key, value := range settings {
			if name, ok := strings.CutPrefix(key, prefix); ok {
				values[name] = value
			}
		}
	}
	return values
}

// expand replaces the references in a line. Its errors contain no value. The result has no reference
// that an installer could expand again, not even after it has removed quotes and backslashes.
func expand(line string, getenv func(name string) string) (expanded string, err error) {
	expanded = reference.ReplaceAllStringFunc(line, func(found string) string {
		name := referenceName(found)
		value := getenv(name)
		switch {
		case value == "":
			err = fmt.Errorf("%w: variable %s is not set; export it for clusterctl, or set the property %s "+
				"(in client mode, %s)", ErrRequirements, name, RequirementsSecretKey+name,
				executorEnv+RequirementsSecretVariable+name)
		case strings.ContainsFunc(value, func(r rune) bool { return unicode.IsControl(r) || isLineBreak(r) }):
			err = fmt.Errorf("%w: variable %s contains a line break or a control character", ErrRequirements, name)
		}
		return value
	})
	if err == nil && reference.MatchString(unquoted(expanded)) {
		err = fmt.Errorf("%w: %s has a nested or quoted variable reference; write ${NAME}, and percent-encode "+
			"a $ in its value as %%24", ErrRequirements, shown(line))
	}
	return expanded, err
}
