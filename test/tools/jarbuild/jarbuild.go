// Package jarbuild compiles the jars of package jars with the Spark releases that scripts/setup
// installs.
package jarbuild

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const dir = "internal/jvm/jars"

// Main rebuilds the named jar files, or all of them if none is named, and exits if that fails. It
// must run at the top of the repository.
func Main(files ...string) {
	log.SetFlags(0)
	for _, file := range files {
		if !slices.ContainsFunc(jars.All, func(j jars.Jar) bool { return j.File == file }) {
			log.Fatalf("unknown jar %q: specify the name of a jar file in %s", file, dir)
		}
	}
	for _, jar := range jars.All {
		if len(files) > 0 && !slices.Contains(files, jar.File) {
			continue
		}
		if err := build(context.Background(), jar, filepath.Join(dir, jar.File)); err != nil {
			log.Fatalf("cannot build %s: %v", jar.File, err)
		}
	}
}

// build compiles a jar into the file target.
func build(ctx context.Context, jar jars.Jar, target string) error {
	source, err := os.ReadFile(filepath.Join(dir, jar.Source))
	if err != nil {
		return fmt.Errorf("%w: run this command at the top of the repository", err)
	}
	classes := []spark.Class{{Name: jar.Class, Source: string(source)}}
	if jar.JakartaClass != "" {
		jakarta := strings.NewReplacer("firesteel.javax", "firesteel.jakarta", "javax.servlet", "jakarta.servlet")
		classes = append(classes, spark.Class{Name: jar.JakartaClass, Source: jakarta.Replace(string(source))})
	}
	for _, file := range jar.Sources()[1:] {
		helper, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			return err
		}
		name := jar.Class[:strings.LastIndex(jar.Class, ".")+1] + strings.TrimSuffix(file, ".java")
		classes, source = append(classes, spark.Class{Name: name, Source: string(helper)}), append(source, helper...)
	}
	for i, class := range classes {
		version := spark.DefaultVersions[0]
		if jar.Spark4 || class.Name == jar.JakartaClass {
			version = spark.DefaultVersions[len(spark.DefaultVersions)-1]
		}
		if classes[i].Release, err = spark.Find(version); err != nil {
			return err
		}
	}
	if jar.Library != "" {
		library := filepath.Join(filepath.Dir(classes[0].Release.Venv), "libraries", jar.Library)
		if _, err := os.Stat(library); err != nil {
			return fmt.Errorf("%w: run scripts/setup --jars", err)
		}
		classes[0].Library = library
	}
	if err := spark.WriteJar(ctx, target, jar.SourceSum(), source, classes...); err != nil {
		return err
	}
	return addResources(jar, target)
}

// addResources adds the Table and the Resource of a jar to its file.
func addResources(jar jars.Jar, target string) error {
	if jar.Table != "" {
		if err := addEntry(target, jars.TableEntry, jar.Table); err != nil {
			return err
		}
	}
	if jar.Resource == "" {
		return nil
	}
	content, err := os.ReadFile(filepath.Join(dir, jar.Resource))
	if err != nil {
		return err
	}
	return addEntry(target, jar.ResourceEntry(), string(content))
}

// addEntry adds a resource to a jar.
func addEntry(file, name, content string) error {
	old, err := zip.OpenReader(file)
	if err != nil {
		return err
	}
	defer old.Close()
	var jar bytes.Buffer
	z := zip.NewWriter(&jar)
	for _, entry := range old.File {
		if err := z.Copy(entry); err != nil {
			return err
		}
	}
	w, err := z.Create(name) // without a time
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, content)
	if err := errors.Join(err, z.Close()); err != nil {
		return err
	}
	return os.WriteFile(file, jar.Bytes(), 0o644)
}
