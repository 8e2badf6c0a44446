package classdata

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
)

const (
	// maxCheckedBytes bounds the size of the jars, and maxCheckedDepth the depth of the directories,
	// that are compared with Spark's jars at one start.
	maxCheckedBytes = 1 << 30
	maxCheckedDepth = 32
	maxManifest     = 1 << 20
)

var (
	// versioned matches the prefix of a file in a multi-release jar.
	versioned = regexp.MustCompile(`^META-INF/versions/\d+/`)
	// metadata matches files that describe their own jar, and that nearly every jar has.
	metadata = regexp.MustCompile(`(?i)^(module-info\.class|META-INF/(MANIFEST\.MF|INDEX\.LIST|maven/.*)|` +
		`(META-INF/)?(LICENSE|NOTICE|README|DEPENDENCIES)(\.txt|\.md)?)$`)
)

// nameIndex is the set of the file and directory names in Spark's jars: their sorted 64-bit hashes, in
// big-endian order. Directory names end in a slash.
type nameIndex []byte

func hashName(name string) uint64 {
	h := fnv.New64a()
	_, _ = io.WriteString(h, name) // never fails
	return h.Sum64()
}

func (x nameIndex) has(name string) bool {
	want := hashName(name)
	at := func(i int) uint64 { return binary.BigEndian.Uint64(x[8*i:]) }
	i := sort.Search(len(x)/8, func(i int) bool { return at(i) >= want })
	return i < len(x)/8 && at(i) == want
}

// indexJars returns the index of jars, and calls each for the name of every file in them.
func indexJars(jars []string, each func(name string)) (nameIndex, error) {
	var hashes []uint64
	dirs := map[string]bool{}
	for _, jar := range jars {
		r, err := openJar(jar)
		if err != nil {
			return nil, err
		}
		for _, f := range r.File {
			each(f.Name)
			name := versioned.ReplaceAllString(f.Name, "")
			hashes = append(hashes, hashName(name))
			for i := range len(name) {
				if dir := name[:i+1]; name[i] == '/' && !dirs[dir] {
					dirs[dir], hashes = true, append(hashes, hashName(dir))
				}
			}
		}
		r.Close()
	}
	slices.Sort(hashes)
	var index nameIndex
	for _, h := range slices.Compact(hashes) {
		index = binary.BigEndian.AppendUint64(index, h)
	}
	return index, nil
}

func openJar(path string) (*zip.ReadCloser, error) {
	r, err := zip.OpenReader(path)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}

// checkMovable returns an error unless class path entries have the same effect after Spark's jars as
// before them.
func (x nameIndex) checkMovable(classPath []string) error {
	for _, entry := range classPath {
		if !filepath.IsAbs(entry) { // Spark fetches files into the working directory after the start
			return fmt.Errorf("the class path entry %s is relative", entry)
		}
	}
	entries, err := expand(classPath)
	if err != nil {
		return err
	}
	left := int64(maxCheckedBytes)
	for _, entry := range entries {
		info, err := os.Stat(entry)
		switch {
		case invisible(err):
			continue
		case err != nil:
		case info.IsDir():
			err = x.checkDir(entry, "")
		case info.Mode().IsRegular() && info.Size() <= left:
			left -= info.Size()
			err = x.checkJar(entry)
		default:
			err = fmt.Errorf("the class path entry %s is too large to check, or not a file", entry)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// invisible reports whether an error means that the JVM finds nothing at a path either.
func invisible(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

// checkDir checks the directory root/prefix, and those below it that also exist in the jars.
func (x nameIndex) checkDir(root, prefix string) error {
	dir := filepath.Join(root, prefix)
	if _, err := os.Stat(dir + "/."); invisible(err) {
		return nil
	}
	if strings.Count(prefix, "/") > maxCheckedDepth {
		return fmt.Errorf("%s is nested too deeply", dir)
	}
	names, err := listDir(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		err := x.checkFile(root, prefix+name)
		if sub := prefix + name + "/"; err == nil && x.has(sub) {
			err = x.checkDir(root, sub)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x nameIndex) checkJar(path string) error {
	r, err := openJar(path)
	if err != nil {
		return err
	}
	defer r.Close()
	for _, f := range r.File {
		if f.Name == "META-INF/MANIFEST.MF" && extendsClassPath(f) {
			return fmt.Errorf("the manifest of %s has a Class-Path", path)
		}
		if err := x.checkFile(path, versioned.ReplaceAllString(f.Name, "")); err != nil {
			return err
		}
	}
	return nil
}

func (x nameIndex) checkFile(entry, name string) error {
	if name == "" || strings.HasSuffix(name, "/") || !x.has(name) || metadata.MatchString(name) {
		return nil
	}
	return fmt.Errorf("%s in %s overrides a file in Spark's jars", name, entry)
}

// extendsClassPath reports whether a manifest adds entries to the class path, or cannot be read.
func extendsClassPath(manifest *zip.File) bool {
	r, err := manifest.Open()
	if err != nil {
		return true
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxManifest))
	return err != nil || bytes.Contains(append([]byte("\n"), bytes.ToLower(text)...), []byte("\nclass-path:"))
}
