package snapshot

import (
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
)

type Summary struct {
	File      string     `json:"file"`
	ClusterID string     `json:"clusterId"`
	Index     uint64     `json:"index"`
	Term      uint64     `json:"term"`
	Saved     view.Time  `json:"saved"`
	SavedBy   string     `json:"savedBy"`
	Bytes     int64      `json:"bytes"`
	SHA256    string     `json:"sha256"`
	Digest    string     `json:"digest"` // of the state; masters at this index have the same
	Holds     countsOf   `json:"holds"`
	Sizes     []sizeJSON `json:"sizes"`
	Keys      bool       `json:"keys"` // whether the cluster's CA and keys are included
	secured   bool       // whether the cluster has authentication
	// Missing is nil if the backup has all stored files that its state needs.
	Missing *MissingFiles `json:"missingFiles,omitempty"`
	warning string
}

// MissingFiles are stored files that work needs, but that are absent or incomplete.
type MissingFiles struct {
	Count int      `json:"count"`
	Work  []string `json:"work"`
}

// Incomplete returns an error if the backup lacks stored files.
func (s *Summary) Incomplete() error {
	if s.warning == "" {
		return nil
	}
	return fmt.Errorf("%s; the rest can be restored, but keep any earlier backup that has those files", s.warning)
}

type countsOf struct {
	Workers          int `json:"workers"`
	Apps             int `json:"apps"`
	Executors        int `json:"executors"` // of live applications that have not ended
	Drivers          int `json:"drivers"`
	WaitingDrivers   int `json:"waitingDrivers"`
	CompletedApps    int `json:"completedApps"`
	CompletedDrivers int `json:"completedDrivers"`
	Users            int `json:"users"`    // active managed users
	SSOUsers         int `json:"ssoUsers"` // those of them who log in through SSO
	Queues           int `json:"queues"`
	Uploads          int `json:"uploads"` // complete uploads of live drivers and schedules
}

type sizeJSON struct {
	Records string `json:"records"`
	Count   int    `json:"count"`
	Bytes   int64  `json:"bytes"` // before compression
}

func Inspect(path string, f *backup.File) *Summary {
	s := f.State
	out := &Summary{
		File: path, ClusterID: f.ClusterID, Index: f.Index, Term: f.Term, Saved: view.Time(f.SavedMS),
		SavedBy: f.SavedBy,
		Bytes:   f.Size, SHA256: f.SHA256, Digest: s.Digest(),
		Keys: backup.HasKeys(f.File), secured: backup.NeedsKeys(f.File), warning: f.Warning(),
		Holds: countsOf{Workers: s.WorkerCount(), Apps: s.AppCount(), Drivers: s.DriverCount(),
			WaitingDrivers: s.WaitingDriverCount()}, Sizes: []sizeJSON{},
	}
	for w := range s.Workers() {
		for range s.ExecutorsOn(w.ID) {
			out.Holds.Executors++
		}
	}
	for range s.CompletedApps() {
		out.Holds.CompletedApps++
	}
	for range s.CompletedDrivers() {
		out.Holds.CompletedDrivers++
	}
	out.Holds.countTeam(s)
	out.Holds.Uploads = countUploads(storedfiles.Needs(s, nil, time.UnixMilli(f.SavedMS))) - countUploads(f.Missing)
	if len(f.Missing) > 0 {
		out.Missing = &MissingFiles{Count: len(f.Missing), Work: storedfiles.WorkOf(f.Missing)}
	}
	for _, size := range s.RecordSizes() {
		out.Sizes = append(out.Sizes, sizeJSON{size.Records, size.Count, size.Bytes})
	}
	slices.SortStableFunc(out.Sizes, func(a, b sizeJSON) int { return int(b.Bytes - a.Bytes) })
	return out
}

// countTeam counts the users and queues.
func (c *countsOf) countTeam(s *fsm.State) {
	for u := range s.Users() {
		if u.Removed > 0 {
			continue
		}
		if c.Users++; u.OIDC || u.Bound() {
			c.SSOUsers++
		}
	}
	if config := s.QueueConfig(); config != nil {
		c.Queues = len(config.Queues)
	}
}

func countUploads(needs []storedfiles.Need) (count int) {
	for _, need := range needs {
		if need.Job == nil {
			count++
		}
	}
	return count
}

func (s *Summary) Table(t *output.Table) {
	t.Line("File      %s, %d bytes, sha256 %s", s.File, s.Bytes, s.SHA256)
	t.Line("Cluster   %s", s.ClusterID)
	t.Line("State     index %d, term %d, saved %s ago by %s", s.Index, s.Term, t.Age(s.Saved), s.SavedBy)
	t.Line("Workers   %d", s.Holds.Workers)
	t.Line("Apps      %d live with %s, %d completed", s.Holds.Apps, units.Plural(s.Holds.Executors, "executor"),
		s.Holds.CompletedApps)
	t.Line("Drivers   %d live, %d of them pending, %d completed", s.Holds.Drivers, s.Holds.WaitingDrivers,
		s.Holds.CompletedDrivers)
	t.Line("Users     %d, %d of them with SSO", s.Holds.Users, s.Holds.SSOUsers)
	t.Line("Queues    %d", s.Holds.Queues)
	t.Line("Uploads   %s of live drivers and schedules", units.Plural(s.Holds.Uploads, "file"))
	if s.warning != "" {
		t.Line("MISSING   %s", output.Cell(s.warning))
	}
	switch {
	case s.Keys:
		t.Line("Keys      included: anyone who can read this file has administrator access")
	case s.secured:
		t.Line("Keys      not included: disaster recovery needs them, see --keys")
	}
	if t.Wide {
		t.Line("")
		var rows [][]string
		for _, size := range s.Sizes {
			rows = append(rows, []string{size.Records, fmt.Sprint(size.Count), fmt.Sprint(size.Bytes)})
		}
		t.Rows([]string{"RECORDS", "COUNT", "BYTES"}, rows)
	}
}
