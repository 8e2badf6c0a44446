package pyenv

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/releases"
)

// Spark puts the PySpark of its home before all installed packages, so an installed one would be 300 MB
// that nothing imports.

var (
	// pysparkLine matches a requirement for PySpark: its extras, its version or URL, and its marker.
	pysparkLine = regexp.MustCompile(`(?i)^pyspark\s*(\[[^\]]*\])?\s*([<>=!~(@][^;]*?)?\s*(;.*?)?(\s+--.*)?$`)
	// pinnedVersion matches ==VERSION.
	pinnedVersion = regexp.MustCompile(`^\(?===?\s*(\d+(?:\.\d+)*(?:\.dev\d+)?)\)?$`)
)

// withoutPySpark returns requirements that do not install PySpark, and those that it has removed. A pin
// becomes an empty wheel of that version, which it adds to the files for dir: packages that depend on
// PySpark would otherwise install it. A requirement with extras stays, because it also stands for their
// packages; it is returned as well, so that it is reported.
func withoutPySpark(requirements []string, dir string, files map[string]string) (lines, skipped []string) {
	hashed := slices.ContainsFunc(requirements, func(line string) bool { return strings.Contains(line, "--hash") })
	for _, line := range requirements {
		m := pysparkLine.FindStringSubmatch(line)
		if m == nil {
			lines = append(lines, line)
			continue
		}
		extras, version, marker := m[1], m[2], m[3]
		skipped = append(skipped, "pyspark"+extras+version)
		if pin := pinnedVersion.FindStringSubmatch(version); extras != "" {
			lines = append(lines, line)
		} else if pin != nil {
			name, wheel := emptyWheel(pin[1])
			files[name] = string(wheel)
			line = fmt.Sprintf("pyspark @ %s %s", &url.URL{Scheme: "file", Path: filepath.Join(dir, name)}, marker)
			if hashed {
				line += fmt.Sprintf(" --hash=sha256:%x", sha256.Sum256(wheel))
			}
			lines = append(lines, line)
		}
	}
	return lines, skipped
}

// emptyWheel returns the file name and content of a PySpark wheel without code or dependencies.
func emptyWheel(version string) (name string, wheel []byte) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, file := range [][2]string{
		{"METADATA", "Metadata-Version: 2.1\nName: pyspark\nVersion: " + version + "\n"},
		{"WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"},
		{"RECORD", ""},
	} {
		w, _ := z.Create("pyspark-" + version + ".dist-info/" + file[0]) // writing to memory cannot fail
		_, _ = io.WriteString(w, file[1])
	}
	_ = z.Close()
	return "pyspark-" + version + "-py3-none-any.whl", out.Bytes()
}

// recordSkipped stores the skipped requirements for reportSkipped, and deletes the metadata of an empty
// wheel, which would report a version that is not in use.
func (e entry) recordSkipped(r *Request, skipped []string) error {
	if len(skipped) == 0 {
		return nil
	}
	if err := os.WriteFile(e.path("skipped"), []byte(strings.Join(skipped, "\n")), 0o600); err != nil {
		return err
	}
	return r.Account.Do(func() (err error) {
		found, _ := filepath.Glob(e.path("env", "lib", "*", "site-packages", "pyspark-*.dist-info"))
		for _, dir := range found {
			if _, missing := os.Stat(filepath.Join(filepath.Dir(dir), "pyspark")); missing != nil {
				err = errors.Join(err, os.RemoveAll(dir))
			}
		}
		return err
	})
}

// reportSkipped tells each process that uses the entry which PySpark it gets instead.
func (e entry) reportSkipped(r *Request) {
	text, err := os.ReadFile(e.path("skipped"))
	if err != nil {
		return
	}
	used := "the PySpark of " + r.SparkHome
	if jars, err := releases.FindJars(filepath.Join(r.SparkHome, "jars")); err == nil {
		used = "PySpark " + jars.Version + " of " + r.SparkHome
	}
	for requirement := range strings.SplitSeq(string(text), "\n") {
		if strings.HasPrefix(requirement, "pyspark[") {
			fmt.Fprintf(r.Output, "Requirement %s is installed only for its extras: the application runs with %s. "+
				"List the packages of the extras instead.\n", requirement, used)
		} else {
			fmt.Fprintf(r.Output, "Skipped requirement %s: the application runs with %s. The installer got at "+
				"most an empty placeholder. Select another release with --spark-version.\n", requirement, used)
		}
	}
}
