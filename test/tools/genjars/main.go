// Command genjars rebuilds the jars in internal/jvm/jars that its arguments name, or all of them.
package main

import (
	"os"

	"github.com/firesteel/firesteel/test/tools/jarbuild"
)

func main() { jarbuild.Main(os.Args[1:]...) }
