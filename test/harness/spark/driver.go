package spark

import (
	"archive/zip"
	"context"
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

//go:embed jobs/ScriptedDriver.java
var scriptedDriverSource []byte

// ScriptedDriverClass is the main class of DriverJar: a driver that follows the commands of package
// scripted, and can have an application.
const ScriptedDriverClass = "ScriptedDriver"

// DriverJar compiles the scripted driver against the jars of a release into
// dir/scripted-driver-VERSION.jar.
func DriverJar(ctx context.Context, dir string, r Release) (jar string, err error) {
	work, err := os.MkdirTemp(dir, "scripted-driver-"+r.Version+"-")
	if err != nil {
		return "", fmt.Errorf("compile a driver: %w", err)
	}
	source := filepath.Join(work, ScriptedDriverClass+".java")
	if err := os.WriteFile(source, scriptedDriverSource, 0o644); err != nil {
		return "", fmt.Errorf("compile a driver: %w", err)
	}
	classes := filepath.Join(work, "classes")
	if err := Compile(ctx, r, classes, source); err != nil {
		return "", err
	}
	jar = filepath.Join(dir, "scripted-driver-"+r.Version+".jar")
	if err := Pack(classes, jar); err != nil {
		return "", fmt.Errorf("pack a driver for %v: %w", r, err)
	}
	return jar, nil
}

// Pack makes a jar of a directory of classes.
func Pack(classes, jar string) error {
	out, err := os.Create(jar)
	if err != nil {
		return err
	}
	defer out.Close()
	z := zip.NewWriter(out)
	tree := os.DirFS(classes)
	err = fs.WalkDir(tree, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		body, err := fs.ReadFile(tree, path)
		if err != nil {
			return err
		}
		w, err := z.Create(path)
		if err == nil {
			_, err = w.Write(body)
		}
		return err
	})
	if err != nil {
		return err
	}
	return z.Close()
}
