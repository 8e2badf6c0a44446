package worker

import (
	"slices"
	"sync"

	"github.com/firesteel/firesteel/spark/auth"
)

// ownerSecrets holds the Spark secrets of managed users, which the leader sends with each launch. They
// are kept in memory until the application or the driver's run has ended: executors and drivers connect
// to the worker and to its shuffle service with them.
type ownerSecrets struct {
	mu     sync.Mutex
	byWork map[work]auth.Secret
}

// work is an application or a run of a driver.
type work struct{ appID, runID string }

func (o *ownerSecrets) add(w work, owner, secret string, generation int32) {
	if secret == "" {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byWork == nil {
		o.byWork = map[work]auth.Secret{}
	}
	o.byWork[w] = auth.Secret{User: owner, Value: secret, Generation: int(generation)}
}

func (o *ownerSecrets) remove(w work) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.byWork, w)
}

// all implements auth.Settings.Managed.
func (o *ownerSecrets) all() (secrets []auth.Secret) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range o.byWork {
		if !slices.Contains(secrets, s) {
			secrets = append(secrets, s)
		}
	}
	return secrets
}
