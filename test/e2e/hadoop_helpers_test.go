//go:build realspark

package e2e

import (
	"archive/zip"
	"bufio"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// hdfs has the addresses of a running testdata/MiniHdfs.java.
type hdfs struct{ standby, active, web string }

// startHDFS starts a real HDFS that stores jar, with the server classes that scripts/setup has fetched.
func (f *fixture) startHDFS(dir, jar string) hdfs {
	f.Helper()
	cache, errCache := spark.CacheDir()
	java, errJava := spark.JavaHome()
	f.must(errors.Join(errCache, errJava))
	servers := filepath.Dir(testtool.File(f.T, filepath.Join(cache, "hdfs-3.3.4", ".complete")))
	client, err := spark.Find("3.5.9") // it has Hadoop 3.3.4
	f.must(err)
	cmd := exec.CommandContext(f.ctx, filepath.Join(java, "bin", "java"), "-Xmx768m", "-XX:TieredStopAtLevel=1",
		"-XX:+UseSerialGC", "-Dtest.build.data="+dir, "-Djava.io.tmpdir="+dir,
		"-cp", client.Home+"/jars/*:"+servers+"/*", "testdata/MiniHdfs.java", dir, jar)
	var log bytes.Buffer
	cmd.Stderr = &log
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	f.must(errors.Join(errIn, errOut))
	f.must(cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var standby, active, web string
		if _, err := fmt.Sscanf(lines.Text(), "READY %s %s %s", &standby, &active, &web); err != nil {
			continue
		}
		go func() {
			for lines.Scan() { // its log must not fill the pipe
			}
		}()
		f.Cleanup(func() {
			in.Close()
			_ = cmd.Wait() // it is killed when the test ends
		})
		return hdfs{"127.0.0.1:" + standby, "127.0.0.1:" + active, "127.0.0.1:" + web}
	}
	f.Fatalf("HDFS did not start: %v\n%s", cmd.Wait(), &log)
	return hdfs{}
}

// padded returns a jar with an additional entry, so that it spans several erasure coding cells.
func (f *fixture) padded(jar string) []byte {
	f.Helper()
	in, err := zip.OpenReader(jar)
	f.must(err)
	defer in.Close()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, file := range in.File {
		f.must(w.Copy(file))
	}
	padding := make([]byte, 3<<20)
	_, _ = rand.Read(padding) // never fails
	entry, err := w.Create("padding")
	f.must(err)
	_, err = entry.Write(padding)
	f.must(errors.Join(err, w.Close()))
	return out.Bytes()
}

// homeWith returns a copy of a release, made of links, with these files.
func (f *fixture) homeWith(r spark.Release, files map[string]string) spark.Release {
	f.Helper()
	home := f.TempDir()
	for _, name := range []string{"jars", "bin", "python"} {
		f.must(os.Symlink(filepath.Join(r.Home, name), filepath.Join(home, name)))
	}
	for name, text := range files {
		path := filepath.Join(home, name)
		f.must(os.MkdirAll(filepath.Dir(path), 0o755))
		f.must(os.WriteFile(path, []byte(text), 0o644))
	}
	r.Home = home
	return r
}

// siteXML returns a Hadoop configuration of keys and values.
func siteXML(kv ...string) string {
	var text strings.Builder
	for i := 0; i < len(kv); i += 2 {
		fmt.Fprintf(&text, "<property><name>%s</name><value>%s</value></property>\n", kv[i], kv[i+1])
	}
	return "<configuration>\n" + text.String() + "</configuration>\n"
}
