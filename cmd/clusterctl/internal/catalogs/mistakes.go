package catalogs

import (
	"os"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// warnOfMistakes reports parts of a valid change that are unlikely to have the intended effect.
func (c *Change) warnOfMistakes() {
	const extensions, globalEndpoint = appconf.SQLExtensionsKey, appconf.HadoopFSS3AEndpointKey
	before, after := c.before.GetProperties(), c.Catalog.GetProperties()
	if !strings.Contains(after[extensions], before[extensions]) {
		c.Warn("%s replaces %s: to keep that, list both with a comma", extensions, before[extensions])
	}
	bucket := bucketPrefix(after)
	if bucket == "" {
		return
	}
	hasEndpoint := after[bucket+"endpoint"] != ""
	if hasEndpoint && after[globalEndpoint] != before[globalEndpoint] {
		c.Warn("%s does not apply to the warehouse's bucket: use --endpoint for that", globalEndpoint)
	}
	for _, name := range []string{"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"} {
		if !hasEndpoint && os.Getenv(name) != "" {
			c.Warn(`%s is not used, so the catalog has no endpoint: to store it, pass --endpoint "$%[1]s"`, name)
		}
	}
	if c.replacesSecretOf(bucket+"access.key") && !c.replacesSecretOf(bucket+"secret.key") {
		c.Warn("the new %s is used with the previous %s", accessKey, secretKey)
	}
}

func (c *Change) replacesSecretOf(setting string) bool {
	variable := teamcatalog.VariableOf(c.Catalog.Properties[setting])
	name := c.Catalog.Secrets[variable]
	return c.values[name] != nil || name != c.before.GetSecrets()[variable]
}
