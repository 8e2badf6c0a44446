package fetch

import (
	"context"
	"maps"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
)

type secretsKey struct{}

// WithSecrets returns a context in which Fetch uses the stored secrets of a driver, by environment variable. Like
// the driver's properties, they are the submitter's choice, so they never reach a JVM with the worker's credentials.
func WithSecrets(ctx context.Context, secrets map[string][]byte) context.Context {
	env := config.Env{}
	for name, value := range secrets {
		env[name] = string(value)
	}
	return context.WithValue(ctx, secretsKey{}, env)
}

// secretOf returns the secret that a Hadoop reference such as env.NAME or env.NAME:-DEFAULT means.
func (r *request) secretOf(reference string) (value string, set bool) {
	variable, isVariable := strings.CutPrefix(reference, "env.")
	variable, _, _ = strings.Cut(variable, "-")
	value, set = r.secrets[strings.TrimSuffix(variable, ":")]
	return value, set && isVariable
}

// driverProperties returns the driver's properties, above those that Spark derives from its secrets.
func (r *request) driverProperties() map[string]string {
	implied := hadoopSettings{values: map[string]string{}}
	if r.settings.driver[hadoopPrefix+s3Prefix+"access.key"] == "" {
		implied.addS3Environment(r.secrets)
	} else {
		implied.addS3Environment(config.Env{"AWS_ENDPOINT_URL": r.secrets.Get("AWS_ENDPOINT_URL")})
	}
	properties := map[string]string{}
	for key, value := range implied.values {
		properties[hadoopPrefix+key] = value
	}
	maps.Copy(properties, r.settings.driver)
	return properties
}
