package catalogs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// keySettings has the S3A setting of each variable of a bucket's keys.
var keySettings = map[string]string{accessKey: "access.key", secretKey: "secret.key", sessionToken: "session.token"}

var (
	// amazonHost matches a regional endpoint of Amazon S3. The group is the region.
	amazonHost    = regexp.MustCompile(`[.-]([a-z]{2}(?:-gov)?-[a-z]+-\d+)\.(?:vpce\.)?amazonaws\.com(?:\.cn)?$`)
	notInVariable = regexp.MustCompile(`\W`)
)

// SetStore says how the warehouse's bucket is reached. An empty argument changes nothing. The settings apply only to
// that bucket, so that members keep their own for others.
func (c *Change) SetStore(endpoint, region string) error {
	properties := c.Catalog.GetProperties()
	prefix := bucketPrefix(properties)
	switch {
	case endpoint+region == "":
		return nil
	case prefix == "":
		return errors.New("--endpoint and --region require a warehouse on s3a://")
	case endpoint == "":
	case !isWebURL(endpoint):
		return errors.New("invalid --endpoint: begin with https:// or http://, as in https://s3.example:9000")
	default:
		u, _ := url.Parse(endpoint)
		if prefix == teamcatalog.BucketPrefix+strings.Trim(u.Path, "/")+"." {
			return errors.New("invalid --endpoint: use a URL without the bucket, such as https://s3.example:9000")
		}
		if found := amazonHost.FindStringSubmatch(u.Hostname()); found != nil {
			region = cmp.Or(region, found[1])
		}
		properties[prefix+"endpoint"] = strings.TrimRight(endpoint, "/")
		properties[prefix+"path.style.access"] = cmp.Or(properties[prefix+"path.style.access"], "true")
	}
	// Without a region, the SDK asks the instance metadata service.
	properties[prefix+"endpoint.region"] = cmp.Or(region, properties[prefix+"endpoint.region"], "us-east-1")
	return nil
}

// BindSecrets applies the values of --secret: VARIABLE=NAME for a secret of the catalog's group, or VARIABLE alone to
// store the value of that environment variable. It must follow SetStore. Its errors quote no value, which may be a key.
func (c *Change) BindSecrets(flags []string) error {
	for _, flag := range flags {
		stores := !strings.Contains(flag, "=")
		if stores {
			flag += "=" + c.secretName(flag)
		}
		b, err := secretref.Parse(flag)
		switch {
		case err != nil:
			return err
		case b.Group != "" && b.Group != c.Catalog.GetGroup():
			return fmt.Errorf("invalid secret for %s: a catalog can use only the secrets of its own group", b.Variable)
		case stores && os.Getenv(b.Variable) == "":
			return errors.New("invalid --secret: use VARIABLE=NAME for a secret of the group, or VARIABLE for an " +
				"environment variable that is set")
		case stores:
			variable := c.referTo(b.Variable)
			c.store(variable, c.ownSecret(variable), strings.TrimSpace(os.Getenv(b.Variable)))
		default:
			c.Catalog.Secrets[c.referTo(b.Variable)] = b.Name
		}
	}
	bucket := settingsOf(c.Catalog.GetProperties(), bucketPrefix(c.Catalog.GetProperties()))
	if (bucket["access.key"] == "") != (bucket["secret.key"] == "") {
		return fmt.Errorf("secret missing: %s and %s are both needed", accessKey, secretKey)
	}
	return nil
}

// referTo returns the catalog's variable for one that --secret names. If that is a key, it makes the warehouse's bucket
// use it. If another bucket must keep the previous key, each gets a variable with its name.
func (c *Change) referTo(given string) (variable string) {
	properties := c.Catalog.GetProperties()
	prefix, setting := bucketPrefix(properties), keySettings[given]
	if prefix == "" || setting == "" {
		return given
	}
	variable = cmp.Or(teamcatalog.VariableOf(properties[prefix+setting]), given)
	if other := c.keeperOf(variable, prefix, setting); other != "" {
		c.renameVariable(variable, variableOfBucket(given, other))
		variable = variableOfBucket(given, prefix)
		token := teamcatalog.VariableOf(properties[prefix+"session.token"])
		if token != "" && c.keeperOf(token, prefix, "session.token") != "" {
			delete(properties, prefix+"session.token") // it belongs to the previous keys
		}
	}
	properties[prefix+setting] = teamcatalog.Reference(variable)
	provider := prefix + "aws.credentials.provider"
	properties[provider] = cmp.Or(properties[provider], teamcatalog.KeyProviders)
	return variable
}

// keeperOf returns the prefix of another bucket that uses a variable and must not get its new value, or "". Buckets of
// one store that share their keys also share a rotation.
func (c *Change) keeperOf(variable, prefix, setting string) string {
	properties := c.Catalog.GetProperties()
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		other, isKey := strings.CutSuffix(key, setting)
		ofOtherBucket := isKey && other != prefix && strings.HasPrefix(other, teamcatalog.BucketPrefix)
		if !ofOtherBucket || teamcatalog.VariableOf(properties[key]) != variable {
			continue
		}
		if c.moved || properties[other+"endpoint"] != properties[prefix+"endpoint"] {
			return other
		}
	}
	return ""
}

func variableOfBucket(variable, prefix string) string {
	bucket := strings.TrimSuffix(strings.TrimPrefix(prefix, teamcatalog.BucketPrefix), ".")
	return variable + "_" + strings.ToUpper(notInVariable.ReplaceAllString(bucket, "_"))
}

func (c *Change) renameVariable(from, to string) {
	for key, value := range c.Catalog.GetProperties() {
		c.Catalog.Properties[key] = strings.ReplaceAll(value, teamcatalog.Reference(from), teamcatalog.Reference(to))
	}
	secret := c.Catalog.Secrets[from]
	delete(c.Catalog.Secrets, from)
	c.Catalog.Secrets[to] = secret
}

// ownSecret returns the secret for a new value of a variable: the one that the catalog has stored for it, or else one
// that no other variable has.
func (c *Change) ownSecret(variable string) string {
	if name := c.Catalog.Secrets[variable]; strings.HasPrefix(name, c.secretName("")) {
		return name
	}
	name := c.secretName(variable)
	for slices.Contains(slices.Collect(maps.Values(c.Catalog.GetSecrets())), name) {
		name += ".new"
	}
	return name
}
