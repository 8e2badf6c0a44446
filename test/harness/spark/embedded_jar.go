package spark

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Class is a Java class without nested classes, and the release to compile it with.
type Class struct {
	Name, Source string
	Release      Release
	Library      string // a jar that it needs in addition to Spark's; may be empty
}

// WriteJar compiles classes into a jar that a program embeds. The same source gives the same file. The
// entry sumName has the SHA-256 of source, by which a test detects an outdated jar.
func WriteJar(ctx context.Context, file, sumName string, source []byte, classes ...Class) error {
	dir, err := os.MkdirTemp("", "jar-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	manifest := "Manifest-Version: 1.0\r\n"
	if bytes.Contains(source, []byte("static void premain(")) {
		manifest += "Premain-Class: " + classes[0].Name + "\r\n"
	}
	entries := [][2]string{{"META-INF/MANIFEST.MF", manifest + "\r\n"}}
	sources := map[string][]string{} // by the version of Spark; they may refer to each other
	for _, c := range classes {
		java := filepath.Join(dir, strings.ReplaceAll(c.Name, ".", "/")+".java")
		err := cmp.Or(os.MkdirAll(filepath.Dir(java), 0o700), os.WriteFile(java, []byte(c.Source), 0o600))
		if err != nil {
			return err
		}
		sources[c.Release.Version] = append(sources[c.Release.Version], java)
	}
	for _, c := range classes {
		name := strings.ReplaceAll(c.Name, ".", "/")
		if files := sources[c.Release.Version]; files != nil { // the first class of a version has its library
			delete(sources, c.Release.Version)
			// Java 8 is the oldest that a supported Spark runs on.
			if err := compile(ctx, c.Release, c.Library, dir, append(files, "--release", "8")...); err != nil {
				return err
			}
		}
		nested, _ := fs.Glob(os.DirFS(dir), name+"$*.class") // the pattern is valid
		for _, file := range append([]string{name + ".class"}, nested...) {
			class, err := os.ReadFile(filepath.Join(dir, file))
			if err != nil {
				return err
			}
			entries = append(entries, [2]string{file, string(class)})
		}
	}
	var jar bytes.Buffer
	z := zip.NewWriter(&jar)
	for _, e := range append(entries, [2]string{sumName, fmt.Sprintf("%x", sha256.Sum256(source))}) {
		w, err := z.Create(e[0]) // without a time
		if err != nil {
			return err
		}
		if _, err := w.Write([]byte(e[1])); err != nil {
			return err
		}
	}
	if err := z.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, jar.Bytes(), 0o644)
}
