// Command genservicejar makes connect.jar of package servicejar, with the newest Spark release that
// scripts/setup has installed. Run it at the top of the repository.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/internal/servicejar"
)

func main() {
	if err := run(context.Background(), "internal/servicejar"); err != nil {
		fmt.Fprintln(os.Stderr, "genservicejar:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, dir string) error {
	releases, err := spark.Default()
	if err != nil {
		return err
	}
	source, err := os.ReadFile(filepath.Join(dir, "ConnectServer.java"))
	if err != nil {
		return err
	}
	return spark.WriteJar(ctx, filepath.Join(dir, "connect.jar"), servicejar.ConnectSourceSum, source,
		spark.Class{Name: servicejar.ConnectClass, Source: string(source), Release: releases[len(releases)-1]})
}
