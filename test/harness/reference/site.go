package reference

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// scriptTimeout is the time for one script on a busy machine.
const scriptTimeout = 5 * time.Minute

// Site is a network of hosts without the package, on which a test installs a cluster as a page
// describes.
type Site struct {
	*Network

	deployment *Deployment // has the package, but no cluster
}

// NewSite returns a site without hosts. It skips the test if hosts cannot be isolated.
func NewSite(t scope.T, releases []spark.Release) *Site {
	t.Helper()
	d := newDeployment(t, Config{Releases: releases})
	if !d.Isolated() {
		t.Skip("separate hosts and accounts require root")
	}
	return &Site{Network: d.Network, deployment: d}
}

// AddHost boots a host that has the stand-ins.
func (s *Site) AddHost(name string) *Host {
	h := s.Network.AddHost(name)
	h.addStandIns()
	return h
}

func (h *Host) addStandIns() {
	for _, program := range []string{"apt", "dpkg", "sudo", "systemctl"} {
		h.Write(standInDir+"/"+program, standInScript, 0o755)
	}
}

// AddMasterHost is AddHost for a host that has a DNS name.
func (s *Site) AddMasterHost(name string) *Host {
	h := s.AddHost(name)
	s.publish(h)
	return h
}

// AddWorkerHost is AddHost for a host whose Python has the dependencies of PySpark, but not
// PySpark.
func (s *Site) AddWorkerHost(name string) *Host {
	h := s.AddHost(name)
	s.RemovePySpark(h)
	return h
}

// RemovePySpark leaves a host's Python with only the dependencies of PySpark.
func (s *Site) RemovePySpark(h *Host) {
	const environment = "/opt/python"
	s.output(s.python, "-m", "venv", "--without-pip", h.Outside(environment))
	packages := s.output(s.python, "-c", "import site; print(site.getsitepackages()[0])")
	own := filepath.Join(h.Outside(environment), "lib", filepath.Base(filepath.Dir(packages)), "site-packages")
	entries, err := os.ReadDir(packages)
	s.must(err)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), "pyspark") {
			s.must(os.Symlink(filepath.Join(packages, e.Name()), filepath.Join(own, e.Name())))
		}
	}
	h.setPython(environment + "/bin/python3")
}

// AddHostWithoutJava is AddHost for a host that has no java on its PATH.
func (s *Site) AddHostWithoutJava(name string) *Host {
	h := s.AddHost(name)
	s.must(errors.Join(os.Remove(h.Outside(binDir+"/java")), os.RemoveAll(h.Outside("/etc/alternatives/java"))))
	return h
}

// Root returns the superuser of a site's host.
func (h *Host) Root() *Account { return &Account{Name: "root", Host: h, home: "/root"} }

// Run runs a shell script with the stand-ins on its PATH. Every command must succeed. It returns
// the standard output and standard error, as a terminal shows them.
func (s *Site) Run(a *Account, script, input string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), scriptTimeout)
	defer cancel()
	requests, requestWriter := s.pipe()
	responseReader, responses := s.pipe()
	var out strings.Builder
	line := a.command("PATH=" + standInDir + ":$PATH\n" + script)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &out
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{requestWriter, responseReader}, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	s.must(cmd.Start())
	exited := make(chan error, 1)
	go func() {
		exited <- cmd.Wait()
		requests.Close()
	}()
	for scanner := bufio.NewScanner(requests); scanner.Scan(); {
		s.serve(ctx, a.Host, scanner.Text())
		_, err := responses.WriteString("done\n")
		s.must(err)
	}
	if err := <-exited; err != nil {
		s.t.Fatalf("%s@%s: %v\n%s\n%s", a.Name, a.Host.Name, errors.Join(err, ctx.Err()), script, &out)
	}
	return out.String()
}

// pipe returns a pipe that is closed when the test has completed.
func (s *Site) pipe() (r, w *os.File) {
	r, w, err := os.Pipe()
	s.must(err)
	s.t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	return r, w
}
