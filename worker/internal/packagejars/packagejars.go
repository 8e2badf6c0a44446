// Package packagejars has the main class that makes spark.jars.packages reach the executors of a Java or
// Scala application in cluster mode. Spark's DriverWrapper adds them only to the driver's class path.
//
// packages.jar is made from FiresteelPackages.java by
//
//	go run ./chaos/internal/genjars
package packagejars

import _ "embed"

// MainClass takes the application's jar, its main class and its arguments.
const MainClass = "FiresteelPackages"

// Jar is the content of the jar.
//
//go:embed packages.jar
var Jar string
