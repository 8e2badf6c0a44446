package workers

import (
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

// masterList holds the masters and the settings that Firesteel workers are told of.
type masterList struct {
	mu      sync.Mutex
	list    *clusterpb.MasterList
	changed chan struct{} // closed when list is replaced
}

func newMasterList(list *clusterpb.MasterList) *masterList {
	return &masterList{list: list, changed: make(chan struct{})}
}

func (l *masterList) get() (list *clusterpb.MasterList, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.list, l.changed
}

// sparkAddresses returns the known addresses of the masters' Spark ports, sorted.
func (l *masterList) sparkAddresses() (addresses []string) {
	list, _ := l.get()
	for _, m := range list.GetMasters() {
		if m.GetSpark() != "" {
			addresses = append(addresses, m.GetSpark())
		}
	}
	slices.Sort(addresses)
	return addresses
}

func (l *masterList) set(list *clusterpb.MasterList) {
	l.update(func(next *clusterpb.MasterList) { next.Masters = list.GetMasters() })
}

func (l *masterList) setSettings(s *fsm.State) {
	l.update(func(next *clusterpb.MasterList) {
		next.Settings = &clusterpb.StoredSettings{Values: config.StoredForWorkers(s.Settings().Values)}
	})
}

func (l *masterList) update(change func(*clusterpb.MasterList)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := proto.CloneOf(l.list)
	change(list)
	if proto.Equal(l.list, list) {
		return
	}
	l.list = list
	close(l.changed)
	l.changed = make(chan struct{})
}
