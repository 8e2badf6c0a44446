package servers

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/secrets"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// settingsProperty has the siteChecksum with which a Connect server was started.
const settingsProperty = "spark.firesteel.service.settings"

// profile describes a live Connect server, for suits.
type profile struct {
	*start
	key              fsm.ServerKey
	role             fsm.ServerRole
	id, owner        string
	release, version string // of Spark

	// outdated is set if a new server would get other files, secrets, groups, or settings of its site or its catalog.
	outdated           bool
	ownerSecretChanged bool
}

// start is how a driver was started. It is decoded once.
type start struct {
	submitted  int64
	properties map[string]string
	// given has the properties that came from the session that started the server.
	given map[string]string
	// catalog is its team catalog; "" for none.
	catalog string
	// siteChecksum identifies the site's settings at its start.
	siteChecksum string
	// reportedChange is set once the server has stated that files that it has loaded have changed.
	reportedChange atomic.Bool
	// mixesSessions is set once the server has stated that it cannot separate sessions. It then has only its first one.
	mixesSessions atomic.Bool
	// traits has the results of hasTrait, by property.
	traits sync.Map
	// hasCatalog is set once the job of the server no longer has to wait for its catalog.
	hasCatalog atomic.Bool
}

func (m *Manager) profileOf(s *fsm.State, d *fsm.Driver) profile {
	started := m.startOf(d)
	user, managed := s.User(d.Owner)
	settingsChanged := dependents.CatalogChanged(s, d) || started.siteChecksum != m.siteChecksum()
	accessChanged := groupsChanged(s, d) || secretsChanged(s, d)
	return profile{start: started, key: d.Server.Key, id: d.ID, owner: d.Owner, release: d.Release,
		role: d.Server.Role(), version: submission.VersionOf(s, d),
		outdated:           settingsChanged || accessChanged || m.filesChanged(d),
		ownerSecretChanged: managed && user.Generation != d.SecretGeneration}
}

// siteChecksum identifies the settings that a Connect server gets from the cluster.
func (m *Manager) siteChecksum() string {
	text := fmt.Sprint(m.request(wish{}.spec()).Properties) // sorted by key
	return strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(text))), 16)
}

func (m *Manager) startOf(d *fsm.Driver) *start {
	m.mu.Lock()
	defer m.mu.Unlock()
	if known := m.starts[d.ID]; known != nil && known.submitted == d.Submitted {
		return known
	}
	var properties map[string]string
	if description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits()); err == nil {
		properties = driverspec.CommandOf(&description.Command).Properties()
	} else {
		m.deps.Log.Warn("driver description not readable", "driver", d.ID, "error", err)
	}
	started := &start{submitted: d.Submitted, properties: properties, given: map[string]string{},
		catalog:      catalogOf(properties),
		siteChecksum: properties[settingsProperty]}
	for _, key := range config.SplitList(properties[serverjar.GivenProperty]) {
		started.given[key] = properties[key]
	}
	s := m.deps.State()
	maps.DeleteFunc(m.starts, func(id string, _ *start) bool { _, live := s.Driver(id); return !live })
	m.starts[d.ID] = started
	return started
}

func (m *Manager) filesChanged(d *fsm.Driver) bool {
	return d.RunNotes().LibrariesChanged || m.startOf(d).reportedChange.Load()
}

// checkFiles asks a ready server whether files that it has loaded have changed, and adds that to its profile.
func (m *Manager) checkFiles(ctx context.Context, s *fsm.State, d *fsm.Driver, timeout time.Duration) error {
	if !ready(d) || m.filesChanged(d) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	changed, err := m.property(ctx, m.serverOf(s, d), serverjar.OutdatedProperty)
	if changed == "true" {
		m.startOf(d).reportedChange.Store(true)
	}
	return err
}

// separatesSessions asks a ready server whether it can give each client its own cache, and adds that to its profile.
func (m *Manager) separatesSessions(ctx context.Context, server Server) (bool, error) {
	separates, err := m.hasTrait(ctx, server, serverjar.SeparatesSessionsProperty)
	if d, live := m.deps.State().Driver(server.ID); live && err == nil {
		m.startOf(d).mixesSessions.Store(!separates)
	}
	return separates, err
}

// secretsChanged reports whether a secret of a server has been set or removed since its start.
func secretsChanged(s *fsm.State, d *fsm.Driver) bool {
	return !d.Waiting() && slices.ContainsFunc(d.Admission.Secrets, func(binding string) bool {
		b, _ := secretref.Parse(binding) // the admission has checked it
		updated, exists := secrets.Updated(s, d.Owner, b)
		return !exists || updated > d.Started
	})
}

func catalogOf(properties map[string]string) string {
	return strings.TrimSpace(properties[storage.CatalogProperty])
}
