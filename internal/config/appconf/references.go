package appconf

import "strings"

// Expansion is the syntax in which the reader of a property expands an environment variable.
// TestReferencesWithSpark in package config checks it.
type Expansion int

// The expansions.
const (
	// Literal properties reach their reader as they are written.
	Literal Expansion = iota
	// BySpark properties expand ${env:NAME}.
	BySpark
	// BySpark4 properties expand ${env:NAME} in Spark 4.0 and later.
	BySpark4
	// ByHadoop properties expand ${env.NAME}.
	ByHadoop
)

var ofHadoop names = strings.Fields(`spark.hadoop. spark.hive.`)

// readAsText are read by Firesteel or by Spark's launcher, or become the variables of a process.
var readAsText names = strings.Fields(`
	spark.executorEnv. spark.firesteel. spark.pythonWorkerEnv. spark.driver.extraJavaOptions spark.jars.
	spark.driver.defaultJavaOptions spark.driver.extraClassPath spark.driver.extraLibraryPath`)

// ExpansionOf returns how a property of applications is expanded. Spark expands the properties that it defines, but
// not those of libraries and applications.
func ExpansionOf(key string) Expansion {
	option, isOfCatalog := strings.CutPrefix(key, "spark.sql.catalog.")
	_, option, _ = strings.Cut(option, ".")
	switch {
	case ofHadoop.has(key), isOfCatalog && strings.HasPrefix(option, "hadoop."): // Iceberg passes these on
		return ByHadoop
	case isOfCatalog && option != "":
		return BySpark4
	case readAsText.has(key), ScopeOf(key) == Application:
		return Literal
	}
	return BySpark
}
