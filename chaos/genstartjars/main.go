// Command genstartjars makes the jars of worker/internal/classdata and worker/internal/packagejars, with the
// oldest Spark release that scripts/setup has installed. Run it at the top of the repository.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/chaos/spark"
)

func main() {
	for jar, class := range map[string]string{
		"worker/internal/classdata/training.jar":   "FiresteelTraining",
		"worker/internal/packagejars/packages.jar": "FiresteelPackages",
	} {
		if err := write(context.Background(), jar, class); err != nil {
			fmt.Fprintln(os.Stderr, "genstartjars:", err)
			os.Exit(1)
		}
	}
}

func write(ctx context.Context, jar, class string) error {
	releases, err := spark.Default()
	if err != nil {
		return err
	}
	source, err := os.ReadFile(filepath.Join(filepath.Dir(jar), class+".java"))
	if err != nil {
		return err
	}
	return spark.WriteJar(ctx, jar, class+".java.sha256", source,
		spark.Class{Name: class, Source: string(source), Release: releases[0]})
}
