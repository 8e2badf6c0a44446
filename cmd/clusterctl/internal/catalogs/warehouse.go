package catalogs

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

const (
	// unusedWarehouse follows an Iceberg warehouse in the value of appconf.SQLWarehouseDirKey.
	unusedWarehouse = "/spark_catalog"
)

var (
	// warehouseName matches the name by which a REST server knows a warehouse.
	warehouseName = regexp.MustCompile(`^[\w-]+$`)
	// usualSchemes need no warning. A site can add any other file system to Hadoop.
	usualSchemes = []string{"s3a", "file", "hdfs", "viewfs", "webhdfs", "gs", "abfs", "abfss", "wasb", "wasbs", "ofs"}
)

// normalizeWarehouse returns the URL of a warehouse as Hadoop accepts it.
func normalizeWarehouse(text, format string) (string, error) {
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "/") {
		return "file:" + path.Clean(text), nil
	}
	invalid := errors.New("invalid --warehouse: use a URL such as s3a://lake/analytics, or an absolute path that all " +
		"workers mount")
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || isWebURL(text) {
		return "", invalid
	}
	onS3 := u.Scheme == "s3" || u.Scheme == "s3a"
	_, rest, _ := strings.Cut(strings.TrimRight(text, "/"), ":")
	switch {
	case strings.HasPrefix(u.Scheme, "s3") && u.User != nil, onS3 && u.Host == "", u.Host+u.Path == "":
		return "", invalid
	case u.Scheme == "file" && u.Host != "":
		return "", errors.New("invalid --warehouse: a file URL has three slashes, as in file:///mnt/warehouse")
	case !onS3:
		return u.Scheme + ":" + rest, nil
	case u.Port() != "":
		return "", errors.New("invalid --warehouse: begin with the bucket, and pass the store's address to --endpoint")
	case strings.Trim(u.Path, "/") == "" && format != Iceberg: // Hive needs a directory
		return "", fmt.Errorf("invalid --warehouse: add a directory after the bucket, as in s3a:%s/warehouse", rest)
	}
	return "s3a:" + rest, nil
}

// warehouseWarning returns a warning about the warehouse in the settings of a catalog, or "".
func warehouseWarning(properties map[string]string) string {
	scheme, _, _ := strings.Cut(properties[appconf.SQLWarehouseDirKey], ":")
	switch {
	case !slices.Contains(usualSchemes, scheme):
		return fmt.Sprintf("unknown file system %q in --warehouse: Hadoop needs a connector for it; S3 is s3a", scheme)
	case scheme == "s3a" && teamcatalog.Format(properties) == Parquet:
		return "Parquet tables on S3 have no transactions: readers see partial writes, and a failed application can " +
			"leave some of its rows. Prefer --format delta or iceberg"
	}
	return ""
}

// MoveWarehouse changes the warehouse. The old bucket keeps its settings for its tables, and a bucket that has none
// gets a copy of them. If endpoint names another store, the copy has only the keys.
func (c *Change) MoveWarehouse(to, endpoint string) error {
	properties := c.Catalog.GetProperties()
	iceberg := teamcatalog.IcebergPrefix(properties)
	rest := properties[iceberg+"type"] == "rest"
	if rest && warehouseName.MatchString(to) {
		properties[iceberg+"warehouse"] = to
		return nil
	}
	warehouse, err := normalizeWarehouse(to, teamcatalog.Format(properties))
	if err != nil {
		return err
	}
	before := bucketPrefix(properties)
	if iceberg != "" {
		named := rest && properties[iceberg+"warehouse"]+unusedWarehouse != properties[appconf.SQLWarehouseDirKey]
		if !named {
			properties[iceberg+"warehouse"] = warehouse
		}
		warehouse += unusedWarehouse
	}
	properties[appconf.SQLWarehouseDirKey] = warehouse
	if warning := warehouseWarning(properties); warning != "" {
		c.Warn("%s", warning)
	}
	after := bucketPrefix(properties)
	c.moved = after != before
	if before != "" && after != "" && len(settingsOf(properties, after)) == 0 {
		sameStore := endpoint == "" || strings.TrimRight(endpoint, "/") == properties[before+"endpoint"]
		for name, value := range settingsOf(properties, before) {
			if sameStore || slices.Contains(slices.Collect(maps.Values(keySettings)), name) {
				properties[after+name] = value
			}
		}
	}
	return nil
}

// settingsOf returns the settings that begin with a prefix, without it.
func settingsOf(properties map[string]string, prefix string) map[string]string {
	found := map[string]string{}
	for key, value := range properties {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			found[name] = value
		}
	}
	return found
}

// bucketPrefix returns the beginning of the settings for the warehouse's bucket, or "" if it is not on S3.
func bucketPrefix(properties map[string]string) string {
	if u, err := url.Parse(properties[appconf.SQLWarehouseDirKey]); err == nil && u.Scheme == "s3a" {
		return teamcatalog.BucketPrefix + u.Host + "."
	}
	return ""
}

func isWebURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil
}
