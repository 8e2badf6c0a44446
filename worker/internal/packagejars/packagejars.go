// Package packagejars has the main class that makes spark.jars.packages reach the executors of a Java or
// Scala application in cluster mode. Spark's DriverWrapper adds them only to the driver's class path.
//
// packages.jar is made from FiresteelPackages.java by
//
//	go run ./chaos/genstartjars
package packagejars

import _ "embed"

const (
	// MainClass takes the application's jar, its main class and its arguments.
	MainClass = "FiresteelPackages"
	// SourceSum is the file in the jar that has the SHA-256 of its source.
	SourceSum = MainClass + ".java.sha256"
)

// Jar is the content of the jar.
//
//go:embed packages.jar
var Jar string
