// Command genhistoryjar makes the jar of package historyjar, with the oldest Spark release that
// scripts/setup has installed. Run it at the top of the repository.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/internal/historyjar"
)

func main() {
	if err := run(context.Background(), "internal/historyjar"); err != nil {
		fmt.Fprintln(os.Stderr, "genhistoryjar:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, dir string) error {
	releases, err := spark.Default()
	if err != nil {
		return err
	}
	source, err := os.ReadFile(filepath.Join(dir, "HistoryService.java"))
	if err != nil {
		return err
	}
	return spark.WriteJar(ctx, filepath.Join(dir, "history.jar"), historyjar.SourceSum, source,
		spark.Class{Name: historyjar.MainClass, Source: string(source), Release: releases[0]})
}
