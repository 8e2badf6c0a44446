package launch

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/serverrelay"
	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// A gateway fetches the files of a Connect client for each new session, and sends it warnings. See
// driverspec.ClientPortParameter.

// maxWarnings bounds a request with warnings, and all that a run gets, in bytes.
const maxWarnings = 256 << 10

// artifactDirs has the directory of Spark Connect's artifacts for each of driverspec.FileLists.
var artifactDirs = map[string]string{appconf.JarsKey: "jars/", appconf.FilesKey: "files/",
	appconf.ArchivesKey:      "archives/",
	appconf.SubmitPyFilesKey: "pyfiles/"}

func (a clientArtifact) name() string {
	name := artifactDirs[a.Property] + filepath.Base(a.Path)
	if a.Property == appconf.ArchivesKey && a.Alias != "" {
		name += "#" + a.Alias
	}
	return name
}

// clientHandler serves the gateways for one run. It has only the file permissions of the run's account, which can
// replace anything in its directory.
type clientHandler struct {
	token string

	mu        sync.Mutex
	dir       string // "" until the run is prepared
	runAs     *account.Account
	told      map[string]bool
	toldBytes int
}

// serveGateways opens the port of a Connect client, which works until stop is called. It does nothing for other
// drivers.
func (r *driverRun) serveGateways() (stop func(), err error) {
	client := r.spec.Client
	if client == nil {
		return func() {}, nil
	}
	inner, err := net.Listen("tcp", hostport.Join(serverLoopback, 0))
	if err != nil {
		return func() {}, fmt.Errorf("open the port for the files of the job: %w", err)
	}
	outer, err := r.cfg.Supervisor.Listen(DriverKey(r.spec.RunID)+"/files", func() (net.Listener, error) {
		return net.Listen("tcp", hostport.Join(client.Bind, 0)) // the supervisor keeps it for the next agent
	})
	if err != nil {
		inner.Close()
		return func() {}, fmt.Errorf("open the port for the files of the job: %w", err)
	}
	r.clientPort = outer.Addr().(*net.TCPAddr).Port
	r.clientHandler = &clientHandler{token: client.Token, told: map[string]bool{}}
	server := &http.Server{Handler: r.clientHandler, ReadTimeout: 10 * time.Second}
	relay := serverrelay.Relay{Log: r.log, Credentials: client.Credentials, Token: client.Token,
		Server: inner.Addr().String()}
	ctx, cancel := context.WithCancel(context.Background()) // a script may open a session after SIGTERM
	var all sync.WaitGroup
	all.Go(func() { _ = server.Serve(inner) }) // until it is closed
	all.Go(func() { relay.Serve(ctx, outer) })
	return func() { cancel(); server.Close(); all.Wait() }, nil
}

// follow tells the handler where the run is. It does nothing for other drivers than Connect clients.
func (h *clientHandler) follow(p *preparation) {
	if h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.dir, h.runAs = p.dir, p.runAs
	}
}

func (h *clientHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	dir, runAs := h.dir, h.runAs
	h.mu.Unlock()
	var err error
	switch {
	case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+h.token)) != 1:
		http.Error(w, "invalid token", http.StatusForbidden)
	case dir == "":
		panic(http.ErrAbortHandler) // the gateway retries after a broken connection
	case r.URL.Path == driverspec.ClientFilesPath:
		err = sendArtifacts(w, dir, runAs)
	case r.URL.Path == driverspec.ClientWarningsPath:
		err = runAs.Do(func() error { return h.warn(dir, io.LimitReader(r.Body, maxWarnings)) })
	default:
		http.NotFound(w, r)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
	}
}

// sendArtifacts returns an error only before it has written anything.
func sendArtifacts(w io.Writer, dir string, runAs *account.Account) error {
	var plan clientPlan
	forEach := func(use func(clientArtifact, *os.File, int64) error) error {
		return runAs.Do(func() error {
			for _, a := range plan.Artifacts {
				f, size, err := openRegular(a.Path, os.O_RDONLY)
				if err != nil {
					return err
				}
				if err := cmp.Or(use(a, f, size), f.Close()); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := runAs.Do(func() error { return readJSON(filepath.Join(dir, clientPlanFile), &plan) }); err != nil {
		return err
	}
	if err := forEach(func(clientArtifact, *os.File, int64) error { return nil }); err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	err := forEach(func(a clientArtifact, f *os.File, size int64) error {
		if err := archive.WriteHeader(&tar.Header{Name: a.name(), Size: size}); err != nil {
			return err
		}
		_, err := io.CopyN(archive, f, size)
		return err
	})
	if err != nil || archive.Close() != nil {
		panic(http.ErrAbortHandler) // otherwise the archive could seem complete
	}
	return nil
}

// warn appends the warnings that are new to the stderr log, in the layout of Spark's log lines, so that they are not
// read as a part of a traceback.
func (h *clientHandler) warn(dir string, body io.Reader) error {
	var warnings []string
	if err := json.NewDecoder(body).Decode(&warnings); err != nil {
		return err
	}
	log, _, err := openRegular(filepath.Join(dir, "stderr"), os.O_WRONLY|os.O_APPEND)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, text := range warnings {
		if !h.told[text] && h.toldBytes < maxWarnings && err == nil {
			h.told[text] = true
			h.toldBytes += len(text)
			_, err = fmt.Fprintf(log, "%s WARN Firesteel: %s\n", time.Now().Format("06/01/02 15:04:05"), text)
		}
	}
	return cmp.Or(err, log.Close())
}

// openRegular opens a file that a running process controls. It does not wait if that has become a pipe.
func openRegular(path string, flags int) (_ *os.File, size int64, err error) {
	f, err := os.OpenFile(path, flags|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		f.Close()
		return nil, 0, cmp.Or(err, fmt.Errorf("%s is not a regular file", path))
	}
	return f, info.Size(), nil
}

// readJSON decodes a file that a running process controls.
func readJSON(path string, into any) error {
	f, _, err := openRegular(path, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := textfile.ReadAll(f) // has a size limit
	if err != nil {
		return err
	}
	return json.Unmarshal(content, into)
}
