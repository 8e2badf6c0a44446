package cluster

import (
	"github.com/firesteel/firesteel/chaos/netns"
	"github.com/firesteel/firesteel/chaos/proc"
)

// Service is a master or worker that the caller has installed and configured, with the default ports.
type Service struct {
	Member *proc.Member // its name is the daemon's ID
	IP     string
	Host   *netns.Host // nil on loopback
	Dir    string      // a master's data directory, or a worker's work directory
}

// OfServices returns the secured cluster of installed daemons, given what clusterd setup or init has printed on
// the first master. Members cannot be added to it or moved.
func OfServices(run *proc.Run, masters, workers []Service, initOutput string) (*Cluster, error) {
	secrets, err := readSecrets(masters[0].Dir, []byte(initOutput))
	if err != nil {
		return nil, err
	}
	c := &Cluster{Run: run, Secrets: secrets}
	for _, s := range masters {
		c.Masters = append(c.Masters, &Master{Member: s.Member, ID: s.Member.Name,
			host: host{host: s.Host, loop: s.IP}, dataDir: s.Dir, pages: c.pagesPrefix(Config{Secure: true}),
			port: 7077, rest: 6066, web: 8080, rpc: 7078, gossip: 7946})
	}
	for _, s := range workers {
		c.Workers = append(c.Workers, &Worker{Member: s.Member, ID: s.Member.Name,
			host: host{host: s.Host, loop: s.IP}, workDir: s.Dir, name: s.IP, bind: s.IP, web: 8081})
	}
	return c, nil
}
