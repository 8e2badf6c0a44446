package client

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
)

// MasterState is the answer to GET /json/ of a master (Spark's JsonProtocol.writeMasterState), as
// far as tests need it.
type MasterState struct {
	URL           string       `json:"url"`
	Status        string       `json:"status"` // ALIVE on the leader, STANDBY on others
	Workers       []WorkerInfo `json:"workers"`
	AliveWorkers  int          `json:"aliveworkers"`
	Cores         int          `json:"cores"`
	CoresUsed     int          `json:"coresused"`
	Memory        int          `json:"memory"` // MiB, as all memory here
	MemoryUsed    int          `json:"memoryused"`
	ActiveApps    []AppInfo    `json:"activeapps"`
	CompletedApps []AppInfo    `json:"completedapps"`

	ActiveDrivers    []DriverInfo `json:"activedrivers"`
	CompletedDrivers []DriverInfo `json:"completeddrivers"`
}

// WorkerInfo is one worker, whatever its state.
type WorkerInfo struct {
	ID         string `json:"id"`
	Host       string `json:"host"`
	Port       int    `json:"port"`
	WebUI      string `json:"webuiaddress"`
	Cores      int    `json:"cores"`
	CoresUsed  int    `json:"coresused"`
	Memory     int    `json:"memory"`
	MemoryUsed int    `json:"memoryused"`
	State      string `json:"state"` // ALIVE, DEAD, DECOMMISSIONED, UNKNOWN
}

// AppInfo is one application, active or completed.
type AppInfo struct {
	ID                string `json:"id"`
	Name              string `json:"name"`
	Cores             int    `json:"cores"` // granted now
	MemoryPerExecutor int    `json:"memoryperexecutor"`
	State             string `json:"state"` // WAITING, RUNNING, FINISHED, FAILED, KILLED
}

// DriverInfo is one cluster-mode driver, active or completed.
type DriverInfo struct {
	ID        string `json:"id"`
	State     string `json:"state"` // SUBMITTED, RUNNING, RELAUNCHING, FINISHED, FAILED, KILLED, ERROR
	Worker    string `json:"worker"`
	Cores     int    `json:"cores"`
	Memory    int    `json:"memory"`
	MainClass string `json:"mainclass"`
}

// Driver finds a driver by id, and reports whether it has ended and whether there is one.
func (s MasterState) Driver(id string) (d DriverInfo, ended, ok bool) {
	same := func(d DriverInfo) bool { return d.ID == id }
	if i := slices.IndexFunc(s.ActiveDrivers, same); i >= 0 {
		return s.ActiveDrivers[i], false, true
	}
	if i := slices.IndexFunc(s.CompletedDrivers, same); i >= 0 {
		return s.CompletedDrivers[i], true, true
	}
	return DriverInfo{}, false, false
}

// Active finds an application that has not ended, by id or name.
func (s MasterState) Active(idOrName string) (AppInfo, bool) { return find(s.ActiveApps, idOrName) }

// Completed finds an application that has ended, by id or name.
func (s MasterState) Completed(idOrName string) (AppInfo, bool) {
	return find(s.CompletedApps, idOrName)
}

func find(apps []AppInfo, idOrName string) (AppInfo, bool) {
	i := slices.IndexFunc(apps, func(a AppInfo) bool { return a.ID == idOrName || a.Name == idOrName })
	if i < 0 {
		return AppInfo{}, false
	}
	return apps[i], true
}

// Worker finds a worker by id.
func (s MasterState) Worker(id string) (WorkerInfo, bool) {
	i := slices.IndexFunc(s.Workers, func(w WorkerInfo) bool { return w.ID == id })
	if i < 0 {
		return WorkerInfo{}, false
	}
	return s.Workers[i], true
}

// Check returns an error if a worker has more in use than it has, or if a total is not the sum of
// its parts.
func (s MasterState) Check() error {
	var cores, used, mem, memUsed, alive int
	for _, w := range s.Workers {
		if w.CoresUsed > w.Cores || w.CoresUsed < 0 || w.MemoryUsed > w.Memory || w.MemoryUsed < 0 {
			return fmt.Errorf("worker %s is oversold: %d of %d cores, %d of %d MiB", w.ID, w.CoresUsed, w.Cores,
				w.MemoryUsed, w.Memory)
		}
		if w.State == "ALIVE" {
			alive++
			cores, used, mem, memUsed = cores+w.Cores, used+w.CoresUsed, mem+w.Memory, memUsed+w.MemoryUsed
		}
	}
	if alive != s.AliveWorkers || cores != s.Cores || used != s.CoresUsed || mem != s.Memory ||
		memUsed != s.MemoryUsed {
		return fmt.Errorf("totals differ from sums: workers %d/%d, cores %d/%d used %d/%d, memory %d/%d used %d/%d",
			s.AliveWorkers, alive, s.Cores, cores, s.CoresUsed, used, s.Memory, mem, s.MemoryUsed, memUsed)
	}
	return nil
}

// String has one line for each worker, application and driver, for messages.
func (s MasterState) String() string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s %s: %d alive workers, %d of %d cores and %d of %d MiB used", s.URL, s.Status,
		s.AliveWorkers, s.CoresUsed, s.Cores, s.MemoryUsed, s.Memory)
	for _, w := range s.Workers {
		fmt.Fprintf(&out, "\n    worker %s %s, %d of %d cores used", w.ID, w.State, w.CoresUsed, w.Cores)
	}
	for _, a := range s.ActiveApps {
		fmt.Fprintf(&out, "\n    active %s %q %s, %d cores", a.ID, a.Name, a.State, a.Cores)
	}
	for _, a := range s.CompletedApps {
		fmt.Fprintf(&out, "\n    completed %s %q %s", a.ID, a.Name, a.State)
	}
	for _, d := range s.ActiveDrivers {
		fmt.Fprintf(&out, "\n    driver %s %q %s on %s", d.ID, d.MainClass, d.State, d.Worker)
	}
	return out.String()
}

// ReadMaster reads the state of a master from its web UI, http://host:port. A standby's answer may
// be stale.
func ReadMaster(ctx context.Context, web string) (MasterState, error) {
	return get[MasterState](ctx, web+"/json/")
}

// readClient opens a connection for each request: tests freeze, kill and restart masters, and a
// connection to the previous process must not be used again. Certificates are of the tests' own making.
var readClient = &http.Client{Timeout: 2 * time.Second,
	Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}

// get reads a JSON document.
func get[T any](ctx context.Context, url string) (doc T, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return doc, fmt.Errorf("ask %s: %w", url, err)
	}
	resp, err := readClient.Do(req)
	if err != nil {
		return doc, err // names method and URL
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 64<<20))
	if err != nil {
		return doc, fmt.Errorf("read the answer of %s: %w", url, err)
	}
	if resp.StatusCode != http.StatusOK {
		return doc, fmt.Errorf("ask %s: %s: %.200s", url, resp.Status, body)
	}
	if err := json.Unmarshal(body, &doc); err != nil {
		return doc, fmt.Errorf("the answer of %s is not the expected JSON: %w: %.200s", url, err, body)
	}
	return doc, nil
}

// PollInterval is the time between two calls that Poll makes.
const PollInterval = 20 * time.Millisecond

// ErrImpossible, returned by the function that Poll calls, ends the wait: the condition cannot
// become true any more.
var ErrImpossible = errors.New("it cannot happen any more")

// Poll calls check every 20 ms until it returns nil. When the context ends first, the error has
// what was waited for and the last error of check.
func Poll(ctx context.Context, what string, check func(context.Context) error) error {
	tick := time.NewTicker(PollInterval)
	defer tick.Stop()
	for last := error(nil); ; {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if errors.Is(err, ErrImpossible) {
			return fmt.Errorf("wait for %s: %w", what, err)
		}
		if ctx.Err() == nil || last == nil { // else it says only that the context has ended
			last = err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w; last seen: %w", what, context.Cause(ctx), last)
		case <-tick.C:
		}
	}
}
