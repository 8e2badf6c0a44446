// Command wheel writes the Python wheel for laptops, and prints its path. It must run at the top of the repository.
//
//	wheel DIRECTORY VERSION OS/ARCH CLUSTERCTL [LICENSE...]
//
// The wheel has the program CLUSTERCTL as a script, and the module firesteel. Equal input gives an equal file.
package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const moduleDir = "python/firesteel/"

// platforms has the tags of each platform. The program is static, and Go requires macOS 12.
var platforms = map[string]string{
	"linux/amd64":   "manylinux_2_17_x86_64.musllinux_1_1_x86_64",
	"linux/arm64":   "manylinux_2_17_aarch64.musllinux_1_1_aarch64",
	"darwin/amd64":  "macosx_12_0_x86_64",
	"darwin/arm64":  "macosx_12_0_arm64",
	"windows/amd64": "win_amd64",
}

// metadata does not require PySpark: pyspark and pyspark-client have the same files, and a project may have either.
const metadata = `Metadata-Version: 2.1
Name: firesteel
Version: %s
Summary: clusterctl, and Spark sessions with the Python environment of your project
Requires-Python: >=3.9
Requires-Dist: uv>=0.11
`

func main() {
	path, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "wheel:", err)
		os.Exit(1)
	}
	fmt.Println(path)
}

func run(args []string) (path string, err error) {
	if len(args) < 4 || platforms[args[2]] == "" {
		return "", errors.New("usage: wheel DIRECTORY VERSION OS/ARCH CLUSTERCTL [LICENSE...]")
	}
	version, tags := pythonVersion(args[1]), platforms[args[2]]
	name := "firesteel-" + version
	info := name + ".dist-info/"
	sources := map[string]string{"firesteel/py.typed": moduleDir + "py.typed",
		name + ".data/scripts/" + filepath.Base(args[3]): args[3]}
	modules, err := filepath.Glob(moduleDir + "*.py")
	if err != nil {
		return "", err
	}
	for _, module := range modules {
		sources["firesteel/"+filepath.Base(module)] = module
	}
	for _, license := range args[4:] {
		sources[info+filepath.Base(license)] = license
	}
	description := "Wheel-Version: 1.0\nGenerator: firesteel\nRoot-Is-Purelib: false\n"
	for tag := range strings.SplitSeq(tags, ".") {
		description += "Tag: py3-none-" + tag + "\n"
	}
	files := map[string][]byte{info + "METADATA": fmt.Appendf(nil, metadata, version),
		info + "WHEEL": []byte(description)}
	for name, source := range sources {
		if files[name], err = os.ReadFile(source); err != nil {
			return "", err
		}
	}
	files[info+"RECORD"] = fmt.Appendf(record(files), "%sRECORD,,\n", info)
	path = filepath.Join(args[0], name+"-py3-none-"+tags+".whl")
	return path, writeZip(path, files)
}

var (
	versionParts = regexp.MustCompile(`^(\d+(?:\.\d+)*)?(?:-(rc|alpha|beta|dev)\.?(\d*))?(.*)$`)
	words        = regexp.MustCompile(`[a-z0-9]+`)
)

// pythonVersion returns a version in the normal form of PEP 440, such as 1.2.3rc1 for 1.2.3-rc.1.
func pythonVersion(version string) string {
	m := versionParts.FindStringSubmatch(strings.ToLower(version))
	out := cmp.Or(m[1], "0")
	if m[2] != "" {
		out += map[string]string{"rc": "rc", "alpha": "a", "beta": "b", "dev": ".dev"}[m[2]] + cmp.Or(m[3], "0")
	}
	if local := words.FindAllString(m[4], -1); local != nil {
		out += "+" + strings.Join(local, ".")
	}
	return out
}

func record(files map[string][]byte) (lines []byte) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		sum := sha256.Sum256(files[name])
		lines = fmt.Appendf(lines, "%s,sha256=%s,%d\n", name, base64.RawURLEncoding.EncodeToString(sum[:]),
			len(files[name]))
	}
	return lines
}

func writeZip(path string, files map[string][]byte) error {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate,
			Modified: time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(0o644)
		if strings.Contains(name, ".data/scripts/") {
			header.SetMode(0o755)
		}
		w, err := z.CreateHeader(header)
		if err != nil {
			return err
		}
		if _, err := w.Write(files[name]); err != nil {
			return err
		}
	}
	if err := z.Close(); err != nil {
		return err
	}
	return os.WriteFile(path, out.Bytes(), 0o644)
}
