package installation

import "net/url"

// Store keeps values for the later agents of a worker; see supervisor.Client.
type Store interface {
	Load(key string, v any) bool
	Save(key string, v any)
}

// loadedHome is the directory that a home last had, and the startupConf that the worker has loaded for it.
type loadedHome struct{ Target, Conf string }

// Resume continues from the earlier agent. A reload does not run spark-env.sh again, so it must not accept a home
// whose file differs. Call it before Run.
func (s *Set) Resume(store Store) {
	for _, c := range s.checkers {
		c.resume(store)
	}
}

func (c *checker) resume(store Store) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := "installations/" + url.PathEscape(c.last.Dir)
	var loaded loadedHome
	if store.Load(key, &loaded) {
		if loaded.Target != c.last.Target && loaded.Conf != c.conf {
			c.last.Target, c.jars = loaded.Target, listing{}
		}
		c.conf = loaded.Conf
	}
	c.save = func() { store.Save(key, loadedHome{Target: c.last.Target, Conf: c.conf}) }
	c.save()
}
