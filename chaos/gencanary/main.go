// Command gencanary rebuilds canary.jar.
//
// Deprecated: Use chaos/internal/genjars.
package main

import "github.com/firesteel/firesteel/chaos/internal/jarbuild"

func main() { jarbuild.Main("canary.jar") }
