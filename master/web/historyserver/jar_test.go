//go:build realspark

package historyserver

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// UIDs of other accounts, which have no names.
const client, intruder = 70121, 70122

// jarServer is history.jar in a JVM of a Spark release.
type jarServer struct {
	Servers
	addr string
}

func (j jarServer) Dial(ctx context.Context, _ servers.Server) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", j.addr)
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func startJar(t *testing.T, r spark.Release) jarServer {
	java, err := spark.JavaHome()
	dir := t.TempDir()
	must(t, err, os.WriteFile(dir+"/history.jar", jars.History.Bytes(), 0o600))
	// Spark accepts a comment in Latin-1.
	must(t, os.WriteFile(dir+"/spark-defaults.conf", []byte("# gr\xf6\xdfe\n"), 0o600))
	cmd := exec.CommandContext(t.Context(), java+"/bin/java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "-Dspark.firesteel.service.idleSeconds=600",
		"-cp", "history.jar:"+r.Home+"/jars/*", jars.History.Class)
	var log bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &log
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "SPARK_HOME=" + r.Home, "SPARK_LOCAL_IP=127.0.0.1",
		"SPARK_CONF_DIR=" + dir,
		"FIRESTEEL_SERVICE_HOST=127.0.0.1", "FIRESTEEL_SERVICE_TOKEN=token", "FIRESTEEL_SERVICE_PORT_FILE=port"}
	must(t, cmd.Start())
	running, exited := context.WithCancel(context.Background())
	go func() { _ = cmd.Wait(); exited() }() // it is killed
	t.Cleanup(func() {
		if <-running.Done(); t.Failed() {
			t.Log(&log)
		}
	})
	for delay.For(running, 50*time.Millisecond) {
		text, _ := os.ReadFile(dir + "/port")
		if port, ok := strings.CutSuffix(string(text), "\n"); ok {
			return jarServer{addr: "127.0.0.1:" + port}
		}
	}
	t.Fatal("the History Server has exited")
	return jarServer{}
}

// logDir is an event log directory with the logs of one application.
type logDir struct {
	*testing.T
	path, app string
}

func (d logDir) write(name, appName string, uid int) {
	must(d.T, os.WriteFile(filepath.Join(d.path, name), fmt.Appendf(nil,
		`{"Event":"SparkListenerLogStart","Spark Version":"3.5.9"}
{"Event":"SparkListenerApplicationStart","App Name":%q,"App ID":%q,"Timestamp":1,"User":"u"}
{"Event":"SparkListenerApplicationEnd","Timestamp":2}
`, appName, d.app), 0o660), os.Chown(filepath.Join(d.path, name), uid, uid))
}

func (d logDir) single(appName string, uid int) string {
	d.write(d.app, appName, uid)
	return filepath.Join(d.path, d.app)
}

func (d logDir) rolling(appName string, uid int) string {
	name := "eventlog_v2_" + d.app
	path := filepath.Join(d.path, name)
	must(d.T, os.Mkdir(path, 0o770), os.Chown(path, uid, uid), os.WriteFile(path+"/appstatus_"+d.app, nil, 0o660))
	d.write(name+"/events_1_"+d.app, appName, uid)
	return path
}

// download returns the files that the REST API has for an application.
func download(t *testing.T, r http.RoundTripper, app string) (text string) {
	response, err := (&http.Client{Transport: r}).Get("http://server/api/v1/applications/" + app + "/logs")
	must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(t, err)
	files, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	must(t, err)
	for _, f := range files.File {
		content, _ := fs.ReadFile(files, f.Name) // fails for a directory
		text += string(content)
	}
	return text
}

// TestPlantedEventLogs: the server loads only logs of the application's account, and follows no links.
func TestPlantedEventLogs(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create files for other accounts")
	}
	releases, err := spark.Default()
	must(t, err)
	for _, r := range releases {
		t.Run(r.Version, func(t *testing.T) { plantedEventLogs(t, startJar(t, r)) })
	}
}

func plantedEventLogs(t *testing.T, jar jarServer) {
	private := filepath.Join(t.TempDir(), "private")
	must(t, os.WriteFile(private, []byte("forged"), 0o600))
	swap := func(d logDir) {
		must(d.T, os.RemoveAll(filepath.Join(d.path, "eventlog_v2_"+d.app)), os.RemoveAll(filepath.Join(d.path, d.app)),
			os.Symlink(private, filepath.Join(d.path, d.app)))
		d.rolling("forged", intruder)
	}
	for i, c := range []struct {
		name, trusted, problem string
		before, after          func(logDir) // the load
	}{
		{name: "newer log", before: func(d logDir) { d.single("real", 0); d.rolling("forged", intruder) }},
		{name: "client mode", before: func(d logDir) { d.rolling("real", client); d.single("forged", intruder) }},
		{name: "only log", before: func(d logDir) { d.single("forged", intruder) }, problem: "belongs to 70122"},
		{name: "trusted owner", trusted: "spark, 70122", before: func(d logDir) { d.single("real", intruder) }},
		{name: "link", trusted: "*", problem: "is a link", before: func(d logDir) {
			must(d.T, os.Symlink(private, filepath.Join(d.path, d.app)))
		}},
		{name: "link inside", problem: "is a link", before: func(d logDir) {
			must(d.T, os.Symlink(private, d.rolling("real", 0)+"/events_2_"+d.app))
		}},
		{name: "hard link", problem: "is a link", before: func(d logDir) {
			must(d.T, os.Link(d.single("forged", 0), d.path+"/original"))
		}},
		{name: "world-writable", problem: "world-writable", before: func(d logDir) {
			must(d.T, os.Chmod(d.rolling("forged", 0), 0o777))
		}},
		{name: "pipe as checksum", before: func(d logDir) {
			d.single("real", 0)
			must(d.T, syscall.Mkfifo(d.path+"/."+d.app+".crc", 0o666))
		}},
		{name: "no sticky bit", after: swap, before: func(d logDir) {
			d.single("real", client)
			must(d.T, os.Chmod(d.path, 0o777))
		}},
		{name: "directory of another account", after: swap, before: func(d logDir) {
			d.rolling("real", 0)
			must(d.T, os.Chown(d.path, intruder, intruder))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := logDir{t, t.TempDir(), fmt.Sprint("app-", i)}
			must(t, os.Chmod(d.path, 0o777|fs.ModeSticky))
			c.before(d)
			h, server := New(t.Context(), Deps{Servers: jar}), servers.Server{Token: "token"}
			t.Cleanup(h.Wait)
			h.deps.Settings.TrustedOwners = c.trusted
			a := &fsm.App{Seq: uint64(i), ID: d.app, User: fmt.Sprint(client), EventLogDir: "file:" + d.path}
			err := h.fromDirectory(t.Context(), server, a)
			if c.problem != "" {
				if err == nil || !strings.Contains(err.Error(), c.problem) {
					t.Errorf("got %v, want %q", err, c.problem)
				}
				return
			}
			if must(t, err); c.after != nil {
				c.after(d)
			}
			got := download(t, route{h.transport, server, keyOf(a)}, d.app)
			if !strings.Contains(got, `"real"`) || strings.Contains(got, "forged") {
				t.Errorf("the server has %q", got)
			}
		})
	}
}
