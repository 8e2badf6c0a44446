package launch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/rpc/authority"
)

func TestServerGetsItsTokenOnlyInTheEnvironment(t *testing.T) {
	t.Parallel()
	for _, credentials := range []*authority.Credentials{nil, {}} {
		spec := DriverSpec{Server: &ServerSpec{Kind: "connect", Token: "t0ken", Bind: "worker-1",
			Credentials: credentials}}
		spec.Command.Environment = map[string]string{serverjar.HostVariable: "0.0.0.0"} // from the submitter
		dir := t.TempDir()
		p := preparationOf(t, spec, DriversConfig{}, dir)
		err := prepareServer(p)
		c := p.command
		if err != nil || c.Environment[serverjar.HostVariable] != "127.0.0.1" ||
			c.Environment["SPARK_CONNECT_AUTHENTICATE_TOKEN"] != "t0ken" ||
			strings.Contains(strings.Join(slices.Concat(c.JavaOpts, c.Arguments), " "), "t0ken") ||
			!slices.Equal(c.ClassPath, []string{filepath.Join(dir, serverJarFile)}) {
			t.Errorf("%+v, %v", c, err)
		}
	}
	for _, service := range []ServerSpec{{Kind: "connect"}, {Kind: "future", Token: "t"}} {
		if prepareServer(preparationOf(t, DriverSpec{Server: &service}, DriversConfig{}, t.TempDir())) == nil {
			t.Errorf("%+v is launched", service)
		}
	}
}

// Spark's Python processes for foreachBatch and listeners connect to sc://localhost.
func TestPythonOfAServerBypassesTheProxy(t *testing.T) {
	t.Parallel()
	spec := DriverSpec{Server: &ServerSpec{Kind: "connect", Token: "t0ken"}}
	spec.Command.Environment = map[string]string{"https_proxy": "http://proxy", "no_proxy": "pypi", noProxyVariable: ""}
	p := preparationOf(t, spec, DriversConfig{}, t.TempDir())
	if err := prepareServer(p); err != nil || p.command.Environment[noProxyVariable] != "pypi,localhost" {
		t.Errorf("%s = %q (%v), want pypi,localhost", noProxyVariable, p.command.Environment[noProxyVariable], err)
	}
}

func TestServersOnLoopbackGetARelay(t *testing.T) {
	t.Parallel()
	for bind, want := range map[string]bool{"127.0.0.2": true, "127.0.0.1": false} {
		if got := (&ServerSpec{Bind: bind}).needsRelay(); got != want {
			t.Errorf("a worker on %s needs a relay: %t, want %t", bind, got, want)
		}
		if !(&ServerSpec{Bind: bind, Credentials: &authority.Credentials{}}).needsRelay() {
			t.Errorf("a worker on %s with certificates needs no relay", bind)
		}
	}
}

func TestReadServicePort(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file, link, pipe := filepath.Join(dir, "port"), filepath.Join(dir, "link"), filepath.Join(dir, "pipe")
	for text, want := range map[string]int{"65535\n": 65535, "80\n": 80, "655": 0, "": 0, "0\n": 0, "65536\n": 0,
		"-1\n": 0, "1234567\n": 0} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if port, ok := readServerPort(file); ok != (want != 0) || ok && port != want {
			t.Errorf("%q: %d, %v", text, port, ok)
		}
	}
	for _, err := range []error{os.WriteFile(file, []byte("80\n"), 0o600), os.Symlink(file, link),
		syscall.Mkfifo(pipe, 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{link, pipe, dir} {
		if port, ok := readServerPort(name); ok {
			t.Errorf("%s has port %d", name, port)
		}
	}
}
