package appconf

import "strings"

// SelectsTables reports whether a property can change which table a name means.
func SelectsTables(key string) bool {
	trait := rowOf(key).trait
	return trait == locationTrait || trait == catalogTrait || trait == tablesTrait
}

// LocateTables reports whether properties say where tables are.
func LocateTables(properties map[string]string) bool {
	for key, value := range properties {
		if rowOf(key).trait == locationTrait && strings.TrimSpace(value) != "" {
			return true
		}
	}
	return properties[SQLCatalogImplementationKey] == "in-memory"
}

// HaveExternalMetastore reports whether the location of tables is a service, which several JVMs can use at once.
func HaveExternalMetastore(properties map[string]string) bool {
	url := strings.TrimSpace(properties["spark.hadoop.javax.jdo.option.ConnectionURL"])
	embedded := strings.HasPrefix(url, "jdbc:derby:") && !strings.HasPrefix(url, "jdbc:derby://")
	hasDatabase := url != "" && !embedded
	return hasDatabase || properties[HadoopHiveMetastoreURIsKey]+properties["spark.hive.metastore.uris"] != ""
}
