// Package teamcatalog defines the settings of the team catalogs that the masters store, and the file from which
// TeamCatalog.java applies them to a driver.
//
// A Spark plugin applies the settings, because only the driver knows an application's final
// configuration, and a client-mode driver has no worker. Executors get the values from their
// driver. The plugin also enables the commit classes of SafeWrites.java, because no setting of
// Spark or Hadoop keeps two writers of one directory apart.
//
// A catalog without a server is a Derby database in its group's directory, at which drivers take
// turns as at a private catalog (GroupCatalog.java). A metastore daemon would need its own failover,
// port and authorization, whereas the file system already decides who is a member.
package teamcatalog

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// FileVariable has the path of a properties file with the result of File, in the environment of a driver.
const FileVariable = "FIRESTEEL_CATALOGS"

// MemberEndpoint is an entry of that file. It is present if the submitter has set AWS_ENDPOINT_URL.
const MemberEndpoint = "memberEndpoint"

// DefaultProperty has the name of a Connect server's catalog if that is its user's default, and was not selected.
const DefaultProperty = "spark.firesteel.service.defaultCatalog"

// KeptProperty has the name of a catalog that was not selected, but takes precedence over the configuration files of
// the driver's worker.
const KeptProperty = "spark.firesteel.submission.keptCatalog"

// OverriddenPrefix precedes the name of each site default that a driver does not get because of its team catalog.
// TeamCatalog.java applies these defaults if the code of the application declines the catalog.
const OverriddenPrefix = "spark.firesteel.submission.overridden."

// These prefixes precede a setting of a catalog that takes the place of a site default for its first database. Like a
// site default, it yields to an application's own value, and does not reach a driver from spark-submit.
const (
	DriverDefaultPrefix = "spark.sql.firesteel.driverDefault."
	ServerDefaultPrefix = "spark.sql.firesteel.serverDefault." // for Spark Connect servers and their jobs
)

var (
	nameSyntax = regexp.MustCompile(`^[A-Za-z][\w-]{0,62}$`)
	keySyntax  = regexp.MustCompile(`^spark\.[^\s=]+$`)
	// reference is Hadoop's syntax, so that Hadoop resolves it before the plugin runs.
	reference = regexp.MustCompile(`\$\{env\.(\w+)\}`)
	// secretKey matches the settings whose whole value is a secret, and secretInURL a URL that contains one.
	secretKey = regexp.MustCompile(
		`(?i)(password|secret|token|credential|authorization|(secret|access|encryption)[.-]key)$|account\.key(\.|$)`)
	// kmsKey matches the ARN of a key in a key management service, which is no secret.
	kmsKey      = regexp.MustCompile(`^arn:[\w-]+:kms:`)
	secretInURL = regexp.MustCompile(`(?i)password=[^&;]|://[^/@\s]*:[^/@\s]+@`)
)

// CheckName returns an error for an invalid name of a catalog.
func CheckName(name string) error {
	if !nameSyntax.MatchString(name) {
		return fmt.Errorf("invalid catalog name %.70q: use up to 63 letters, digits, dashes and underscores, "+
			"beginning with a letter", name)
	}
	return nil
}

// Reference returns the text that stands for a variable in the value of a setting.
func Reference(variable string) string { return "${env." + variable + "}" }

// VariableOf returns the first variable that a value refers to, or "".
func VariableOf(value string) string {
	if found := reference.FindStringSubmatch(value); found != nil {
		return found[1]
	}
	return ""
}

// RenameVariables returns a value whose references have a prefix before each variable.
func RenameVariables(value, prefix string) string {
	return reference.ReplaceAllString(value, "$${env."+prefix+"${1}}")
}

// Check returns an error for a catalog whose settings would not take effect, or contain a secret.
func Check(c *clusterpb.TeamCatalog) error {
	if err := CheckName(c.GetName()); err != nil {
		return err
	}
	if !appconf.LocateTables(c.GetProperties()) {
		return errors.New("invalid catalog: its settings name no metastore, warehouse or default catalog")
	}
	unused := maps.Clone(c.GetSecrets())
	for _, key := range slices.Sorted(maps.Keys(c.GetProperties())) {
		value := c.GetProperties()[key]
		if err := checkProperty(key, value); err != nil {
			return err
		}
		for _, found := range reference.FindAllStringSubmatch(value, -1) {
			if c.GetSecrets()[found[1]] == "" {
				return fmt.Errorf("secret missing: %s refers to %s; add --secret %[2]s=NAME", key, found[1])
			}
			delete(unused, found[1])
		}
	}
	for _, variable := range slices.Sorted(maps.Keys(c.GetSecrets())) {
		if err := secretref.CheckName(c.GetSecrets()[variable]); err != nil {
			return fmt.Errorf("variable %.70s: %w", variable, err)
		}
		if _, found := unused[variable]; found {
			return fmt.Errorf("secret not used: no setting refers to %.70s; add one with --conf 'KEY=%s'", variable,
				Reference(variable))
		}
	}
	return nil
}

func checkProperty(key, value string) error {
	switch {
	case !keySyntax.MatchString(key), strings.ContainsRune(value, 0):
		return fmt.Errorf("invalid setting %.70q: use a name that begins with spark., such as spark.hadoop.NAME", key)
	case !strings.HasPrefix(key, "spark.sql.") && !strings.HasPrefix(key, "spark.hadoop.") &&
		!appconf.ScopeOf(key).Inherited():
		return fmt.Errorf("setting %s cannot belong to a catalog, which is applied after the driver has started: "+
			"set it in spark-defaults.conf, and add jars with clusterctl libraries add", key)
	case secretKey.MatchString(key) && value != "" && !reference.MatchString(value) && !kmsKey.MatchString(value),
		secretInURL.MatchString(reference.ReplaceAllString(value, "")):
		return fmt.Errorf("secret in the value of %s: store it with clusterctl secrets set, and use "+
			"--secret VARIABLE=NAME with %s in the value", key, Reference("VARIABLE"))
	}
	return nil
}

// File returns the properties of the file for TeamCatalog.java: NAME/KEY for each setting, NAME/problem,
// NAME/groupDirectory, and the default, which may be "".
func File(catalogs []*clusterpb.TeamCatalog, defaultName string) map[string]string {
	file := map[string]string{"default": defaultName}
	for _, c := range catalogs {
		file[c.GetName()+"/problem"] = c.GetProblem()
		file[c.GetName()+"/groupDirectory"] = storage.Name(c.GetGroup())
		for key, value := range c.GetProperties() {
			file[c.GetName()+"/"+key] = value
		}
	}
	return file
}
