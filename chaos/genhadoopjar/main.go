// Command genhadoopjar rebuilds hadoop-fetch.jar.
//
// Deprecated: Use chaos/internal/genjars.
package main

import "github.com/firesteel/firesteel/chaos/internal/jarbuild"

func main() { jarbuild.Main("hadoop-fetch.jar") }
