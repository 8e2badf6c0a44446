//go:build realspark

package differential

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// generatedProperty is a property that a site or a submission may set. DIR is the directory with the files.
type generatedProperty struct {
	key       string
	flag      string // of spark-submit; "" for none
	site, own string // "" if that side never sets it
	isList    bool   // a submission may set it to nothing
}

var generatedProperties = []generatedProperty{
	{key: "spark.jars", flag: "--jars", site: "DIR/site.jar,DIR/site2.jar", own: "DIR/own.jar", isList: true},
	{key: "spark.files", flag: "--files", site: "DIR/site.txt", own: "DIR/own.txt", isList: true},
	{key: "spark.archives", flag: "--archives", site: "DIR/site.zip#site", own: "DIR/own.zip#own", isList: true},
	{key: "spark.submit.pyFiles", flag: "--py-files", site: "DIR/site.py", own: "DIR/own.py", isList: true},
	{key: "spark.jars.packages", flag: "--packages", site: "org.site:a:1", own: "org.own:b:2", isList: true},
	{key: "spark.jars.excludes", flag: "--exclude-packages", site: "org.site:x", own: "org.own:y"},
	{key: "spark.sql.extensions", site: "site.Extension", own: "own.Extension", isList: true},
	{key: "spark.plugins", site: "site.Plugin", own: "own.Plugin", isList: true},
	{key: "spark.plugins.defaultList", site: "site.DefaultPlugin"},
	{key: "spark.extraListeners", site: "site.Listener", own: "own.Listener", isList: true},
	{key: "spark.driver.extraClassPath", flag: "--driver-class-path", site: "/site/a.jar:/site/b", own: "/own/c.jar"},
	{key: "spark.driver.extraLibraryPath", flag: "--driver-library-path", site: "/site/lib", own: "/own/lib"},
	{key: "spark.driver.extraJavaOptions", flag: "--driver-java-options", site: `-Dsite="two words"`, own: "-Down=1"},
	{key: "spark.driver.defaultJavaOptions", site: "-Dsite.default=1"},
	{key: "spark.executor.extraClassPath", site: "/site/d.jar", own: "/own/e.jar"},
	{key: "spark.executor.extraJavaOptions", site: "-Dsite=2", own: "-Down=2"},
	{key: "spark.executorEnv.REGION", site: "eu", own: "us"},

	{key: "spark.driver.memory", flag: "--driver-memory", site: "700m", own: "800m"},
	{key: "spark.driver.cores", flag: "--driver-cores", site: "2", own: "1"},
	{key: "spark.driver.supervise", site: "false"},
	{key: "spark.executor.memory", flag: "--executor-memory", site: "900m", own: "1g"},
	{key: "spark.executor.cores", flag: "--executor-cores", site: "2", own: "3"},
	{key: "spark.executor.memoryOverhead", site: "400m", own: "500m"},
	{key: "spark.executor.instances", flag: "--num-executors", site: "3", own: "2"},
	{key: "spark.cores.max", flag: "--total-executor-cores", site: "6", own: "4"},
	{key: "spark.dynamicAllocation.enabled", site: "true", own: "false"},
	{key: "spark.dynamicAllocation.shuffleTracking.enabled", site: "false"},

	{key: "spark.app.name", flag: "--name", site: "of-the-site", own: "of-the-user"},
	{key: "spark.sql.warehouse.dir", site: "/site/warehouse", own: "/own/warehouse"},
	{key: "spark.sql.catalogImplementation", site: "hive", own: "in-memory"},
	{key: "spark.hadoop.hive.metastore.uris", site: "thrift://127.0.0.1:1", own: "thrift://127.0.0.1:2"},
	{key: "spark.sql.defaultCatalog", site: "lake", own: "pond"},
	{key: "spark.sql.catalog.lake", site: "org.apache.iceberg.spark.SparkCatalog"},
	{key: "spark.sql.catalog.lake.warehouse", site: "/site/lake", own: "/own/lake"},
	{key: "spark.sql.session.timeZone", site: "Asia/Tokyo", own: "UTC"},

	// Daemons read these too.
	{key: "spark.shuffle.service.enabled", site: "true", own: "false"},
	{key: "spark.port.maxRetries", site: "64", own: "32"},
	{key: "spark.decommission.enabled", site: "true"},
	{key: "spark.ui.reverseProxy", site: "true"},
	{key: "spark.ui.view.acls", site: "ana"},
	{key: "spark.executor.logs.rolling.maxRetainedFiles", site: "3"},
	{key: "spark.deploy.defaultCores", site: "4"},
	{key: "spark.worker.cleanup.enabled", site: "true"},

	// No cluster can store these.
	{key: "spark.master", site: "spark://127.0.0.1:3"},
	{key: "spark.local.dir", site: "/site/scratch"},
	{key: "spark.driver.host", site: "127.0.0.1"},
	{key: "spark.site.password", site: "hunter2"},
}

// generateSite returns a spark-defaults.conf that sets each property with a probability.
func generateSite(random *rand.Rand, probability float64) string {
	var file strings.Builder
	for _, p := range generatedProperties {
		if random.Float64() < probability {
			file.WriteString(p.key + []string{" ", "=", " = ", "\t"}[random.IntN(4)] + p.site + "\n")
		}
	}
	return file.String()
}

// generateSubmission returns properties, and the flags that set them.
func generateSubmission(random *rand.Rand, probability float64) (properties map[string]string, flags []string) {
	properties = map[string]string{}
	for _, p := range generatedProperties {
		if p.own == "" || random.Float64() >= probability {
			continue
		}
		properties[p.key] = p.own
		if p.isList && random.IntN(3) == 0 {
			properties[p.key] = ""
		}
		if p.flag != "" && random.IntN(2) == 0 {
			flags = append(flags, p.flag, properties[p.key])
		} else {
			flags = append(flags, "--conf", p.key+"="+properties[p.key])
		}
	}
	return properties, flags
}

func asConf(properties map[string]string) (flags []string) {
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		flags = append(flags, "--conf", key+"="+properties[key])
	}
	return flags
}
