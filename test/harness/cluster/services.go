package cluster

import (
	"cmp"

	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// Service is a master or worker that the caller has installed and configured, with the default ports.
type Service struct {
	Process proc.Config  // its name is the daemon's ID
	Member  *proc.Member // replaces Process, for a daemon that may be running already
	IP      string
	Host    *netns.Host // nil on loopback
	Dir     string      // a master's data directory, or a worker's work directory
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
		member := cmp.Or(s.Member, run.NewMember(s.Process))
		c.Masters = append(c.Masters, &Master{Member: member, ID: member.Name,
			host: host{host: s.Host, loop: s.IP}, dataDir: s.Dir, pages: c.pagesPrefix(Config{Secure: true}),
			port: 7077, rest: 6066, web: 8080, rpc: 7078, gossip: 7946})
	}
	for _, s := range workers {
		member := cmp.Or(s.Member, run.NewMember(s.Process))
		c.Workers = append(c.Workers, &Worker{Member: member, ID: member.Name,
			host: host{host: s.Host, loop: s.IP}, workDir: s.Dir, name: s.IP, bind: s.IP, web: 8081})
	}
	return c, nil
}
