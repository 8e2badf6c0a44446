package discovery

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// MasterList holds the addresses at which this worker looks for masters: the configured ones, and
// those learned since, because masters are added and move. It learns from the leader's session,
// from any master's view of the cluster, and from gossip.
type MasterList struct {
	// Routes has the addresses at which the masters have answered. They are not saved.
	Routes Routes

	file       string   // stores the learned masters; "" for none
	configured []string // host:port of the masters' Spark ports
	mu         sync.Mutex
	cluster    string                     // of the learned masters
	learned    map[string]string          // host:port of their Spark ports, by id
	current    []*clusterpb.MasterAddress // as the leader has last sent them; not saved
	replaced   []string                   // ids of clusters that a restore has replaced
	saved      savedMasters               // content of the file
}

// savedMasters is the content of the file. It is ignored if the worker is started with another
// list: then it may belong to another cluster.
type savedMasters struct {
	Configured []string          `json:"configured"`
	Cluster    string            `json:"cluster"`
	Learned    map[string]string `json:"learned"`
	Replaced   []string          `json:"replaced,omitempty"`
}

// NewMasterList returns a list with host:port of the Spark ports of some masters.
func NewMasterList(configured []string) *MasterList {
	return &MasterList{configured: configured, learned: map[string]string{}}
}

// Load reads what an earlier process of this worker has learned, and stores changes in the file
// from now on.
func (l *MasterList) Load(file string) error {
	l.file = file
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(text, &l.saved)
	}
	if err != nil {
		return fmt.Errorf("read saved masters: %w", err)
	}
	if slices.Equal(l.saved.Configured, l.configured) && l.saved.Learned != nil {
		l.cluster, l.learned, l.replaced = l.saved.Cluster, maps.Clone(l.saved.Learned), l.saved.Replaced
	}
	return nil
}

// save writes the file if anything has changed. The caller holds mu.
func (l *MasterList) save() error {
	now := savedMasters{l.configured, l.cluster, l.learned, l.replaced}
	if l.file == "" || reflect.DeepEqual(now, l.saved) {
		return nil
	}
	text, err := json.Marshal(now)
	if err == nil {
		err = atomicfile.WriteUnsynced(l.file, text, 0o644)
	}
	if err != nil {
		return fmt.Errorf("save masters: %w", err)
	}
	now.Learned = maps.Clone(l.learned)
	l.saved = now
	return nil
}

// Replace takes the complete list from a cluster's leader. A master whose address the leader does
// not know keeps its old one.
func (l *MasterList) Replace(cluster string, masters []*clusterpb.MasterAddress) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = masters
	next := make(map[string]string, len(masters))
	for _, m := range masters {
		if addr := m.GetSpark(); addr != "" {
			next[m.GetId()] = addr
		} else if addr, ok := l.learned[m.GetId()]; ok {
			next[m.GetId()] = addr
		}
	}
	if len(next) > 0 {
		l.cluster, l.learned = cluster, next
	}
	return l.save()
}

// Restored records that a cluster was restored from a backup of another one. It replaces that cluster,
// and the one that this worker has belonged to until now.
func (l *MasterList) Restored(cluster, from string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, old := range []string{from, l.cluster} {
		if from != "" && old != "" && old != cluster && !slices.Contains(l.replaced, old) {
			l.replaced = append(slices.Clip(l.replaced), old)
		}
	}
	return l.save()
}

// CheckCluster returns an error for a cluster that a restore has replaced. Its masters may return and
// form a quorum again, and would stop everything that was started since.
func (l *MasterList) CheckCluster(id string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Contains(l.replaced, id) {
		return fmt.Errorf("only masters of cluster %s respond, which a restore has replaced: stop them and empty "+
			"their data directories", id)
	}
	return nil
}

// All returns the masters as the leader has last sent them.
func (l *MasterList) All() []*clusterpb.MasterAddress {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// Advertised returns the Spark addresses of the masters in the leader's last list, in the order of their IDs.
func (l *MasterList) Advertised() (addresses []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(l.learned)) {
		if slices.ContainsFunc(l.current, func(m *clusterpb.MasterAddress) bool { return m.GetId() == id }) {
			addresses = append(addresses, l.learned[id])
		}
	}
	return addresses
}

// Add takes masters of the same cluster that gossip has found. Gossip may contain those of other
// clusters.
func (l *MasterList) Add(seen []membership.Member) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range seen {
		if l.cluster != "" && m.ClusterID == l.cluster && m.Host != "" && m.SparkPort != 0 && !m.Leaving {
			l.learned[m.ID] = config.HostPort(m.Host, int(m.SparkPort))
		}
	}
	return l.save()
}

// Addresses returns the addresses to ask. A master at a learned address must belong to the cluster,
// because the address may have another owner now.
func (l *MasterList) Addresses() (configured, learned []string, cluster string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(l.learned)) {
		if addr := l.learned[id]; !slices.Contains(l.configured, addr) && !slices.Contains(learned, addr) {
			learned = append(learned, addr)
		}
	}
	return l.configured, learned, l.cluster
}
