package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/lib/redact"
)

// variableReference matches a reference to an environment variable. Its group is the colon of Spark's syntax, or the
// dot of Hadoop's.
var variableReference = regexp.MustCompile(`\$\{env([:.])\w+\}`)

// checkSecrets returns an error for a secret, and for a reference that the reader of a property would not expand.
// Earlier versions have stored such values, so they are still applied.
func checkSecrets(name, value string) error {
	property := strings.TrimPrefix(name, ConnectDefaultPrefix)
	if redact.IsSecret(property, value) {
		return fmt.Errorf("%s cannot be stored: it seems to be a secret; %s", name, adviceForSecret(property))
	}
	standsForSecret := redact.IsSecret(property, variableReference.ReplaceAllLiteralString(value, "s3cr3t"))
	for _, match := range variableReference.FindAllStringSubmatch(value, -1) {
		reference, isOfHadoop := match[0], match[1] == "."
		variable := reference[len("${env:") : len(reference)-1]
		var advice string
		switch expansion := expansionOf(property); {
		case standsForSecret && referenceToSecret(property) == "":
			return fmt.Errorf("%s cannot be stored: a reference cannot keep a secret in this property; %s", name,
				adviceForSecret(property))
		case expansion == appconf.Literal:
			advice = "store the value itself"
		case expansion == appconf.ByHadoop && !isOfHadoop:
			advice = "write ${env." + variable + "}"
		case expansion != appconf.ByHadoop && isOfHadoop:
			advice = "write ${env:" + variable + "}"
		default:
			continue
		}
		return fmt.Errorf("invalid value of %s: the reference is not expanded in this property; %s", name, advice)
	}
	return nil
}

func expansionOf(property string) appconf.Expansion {
	if daemonsByKey()[property] != (Scope{}) {
		return appconf.BySpark
	}
	return appconf.ExpansionOf(property)
}

// referenceToSecret returns the reference that can replace a secret in a property, or "". Spark would expand one in
// the JVM options of executors too, but then sends the secret to the masters.
func referenceToSecret(property string) string {
	switch expansion := expansionOf(property); {
	case expansion == appconf.ByHadoop:
		return "${env.NAME}"
	case expansion == appconf.BySpark4, property == keyOIDCSecret:
		return "${env:NAME}"
	}
	return ""
}

// adviceForSecret says how a secret can reach the reader of a property without being stored.
func adviceForSecret(property string) string {
	const (
		withSecret = "use clusterctl secrets set SECRET, and submit with --secret %s=SECRET"
		onWorkers  = "export %s in the spark-env.sh of the workers' Spark homes"
	)
	provide := func(variable string) string {
		if _, err := secretref.Parse(variable + "=SECRET"); err != nil { // the variable is reserved
			return fmt.Sprintf(onWorkers, variable)
		}
		return fmt.Sprintf(withSecret+", or for all users "+onWorkers, variable, variable)
	}
	for _, prefix := range []string{"spark.executorEnv.", "spark.firesteel.driverEnv."} {
		if variable, isVariable := strings.CutPrefix(property, prefix); isVariable {
			return provide(variable)
		}
	}
	switch reference := referenceToSecret(property); {
	case property == keyOIDCSecret:
		return "store " + reference + " in its place, and set NAME in the environment of each master"
	case !ScopeOf(property).Drivers:
		return "keep it in the configuration of each host"
	case reference == "":
		return "set it in the submissions that need it, or let applications read it from a variable: " + provide("NAME")
	case expansionOf(property) == appconf.BySpark4:
		return "with Spark 3, set it in the submissions that need it; with Spark 4, store " + reference +
			" in its place, then " + provide("NAME")
	default:
		return "store " + reference + " in its place, then " + provide("NAME")
	}
}

// StoredWarnings returns a warning for each stored value that is applied, although this version would not store it. The
// values may be redacted.
func StoredWarnings(stored map[string]string) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if err := checkSecrets(name, stored[name]); err != nil {
			warnings = append(warnings, "change or unset this setting of an earlier version, which still applies: "+
				err.Error())
		}
		if reason := whyIgnored(name); reason != "" && ScopeOf(name) == (Scope{}) {
			warnings = append(warnings, name+" has no effect ("+reason+"): remove it with clusterctl settings unset")
		}
	}
	return warnings
}
