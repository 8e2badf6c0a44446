package servers

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// The worker of a job has the job's files and its log, see driverspec.ClientPortParameter.

// addFiles copies the files of a job's submission from its worker to a session, with the one that announces the job
// directory to JobBase.java.
func (m *Manager) addFiles(c *session, job ConnectJob) error {
	if job.WorkerPort == 0 {
		return nil
	}
	body, err := m.callWorker(c.ctx, job, driverspec.ClientFilesPath, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	files := tar.NewReader(body)
	for {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read the files of %s: %w", job.Run.ID, err)
		}
		if err := c.addArtifact(file.Name, file.Size, files); isRejection(err) {
			return reject("cannot add %s to the session: %v", file.Name, err)
		} else if err != nil {
			return fmt.Errorf("add %s to the session: %w", file.Name, err)
		}
	}
}

// Warn appends warnings to the stderr log of a job. Its client displays only those for settings that it sends itself.
func (m *Manager) Warn(ctx context.Context, job ConnectJob, warnings []string) error {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	encoded, err := json.Marshal(warnings)
	if err != nil {
		return err
	}
	body, err := m.callWorker(ctx, job, driverspec.ClientWarningsPath, encoded)
	if err != nil {
		return err
	}
	return body.Close()
}

// tell is Warn for a message without which the job can continue.
func (m *Manager) tell(ctx context.Context, job ConnectJob, message string) {
	if job.WorkerPort == 0 {
		return
	}
	if err := m.Warn(ctx, job, []string{message}); err != nil {
		m.deps.Log.Warn("warnings not sent to driver", "driver", job.Run.ID, "error", err)
	}
}

// callWorker returns the body of a response. The error is an *fsm.Refusal if the worker has responded with one.
func (m *Manager) callWorker(ctx context.Context, job ConnectJob, path string, content []byte) (io.ReadCloser, error) {
	token := m.deps.Secrets.OfConnectClient(m.deps.State(), job.Run)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://worker"+path, bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	transport := &http.Transport{DisableKeepAlives: true, ResponseHeaderTimeout: clientReleaseTimeout,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return m.dialRelay(ctx, job.Run, job.WorkerPort, token)
		}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		reason, _ := io.ReadAll(io.LimitReader(response.Body, maxLogTail)) // the status is an error in any case
		return nil, reject("request to the worker of %s failed: %s", job.Run.ID, strings.TrimSpace(string(reason)))
	}
	return response.Body, nil
}
