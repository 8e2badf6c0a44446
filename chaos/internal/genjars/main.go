// Command genjars makes the jars that workers embed for on-demand servers, class data archives and Maven
// packages, with the Spark releases that scripts/setup has installed. Run it at the top of the repository.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/internal/historyjar"
	"github.com/firesteel/firesteel/internal/servicejar"
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "genjars:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	releases, err := spark.Default()
	if err != nil {
		return err
	}
	oldest, newest := releases[0], releases[len(releases)-1]
	for _, jar := range []struct {
		path, source, class string
		release             spark.Release
	}{
		{"internal/historyjar/history.jar", "HistoryService.java", historyjar.MainClass, oldest},
		{"internal/servicejar/connect.jar", "ConnectServer.java", servicejar.ConnectClass, newest},
		{"worker/internal/classdata/training.jar", "FiresteelTraining.java", "FiresteelTraining", oldest},
		{"worker/internal/packagejars/packages.jar", "FiresteelPackages.java", "FiresteelPackages", oldest},
	} {
		source, err := os.ReadFile(filepath.Join(filepath.Dir(jar.path), jar.source))
		if err != nil {
			return err
		}
		class := spark.Class{Name: jar.class, Source: string(source), Release: jar.release}
		if err := spark.WriteJar(ctx, jar.path, jar.source+".sha256", source, class); err != nil {
			return fmt.Errorf("%s: %w", jar.path, err)
		}
	}
	return nil
}
