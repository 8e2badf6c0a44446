package fault

import (
	"context"

	"github.com/firesteel/firesteel/test/harness/released"
)

// upgrade follows docs/operations/upgrade.md under the traffic, and kills the leader of each quorum of
// mixed versions. Other faults follow later, because the last release does not survive all of them.
func (s *scenario) upgrade(ctx context.Context) (string, error) {
	did := "from " + released.Short(released.Latest())
	leader := s.site.AwaitHealthy().Master
	for _, m := range append(s.followers(leader), leader) {
		s.site.Host(m.ID).Install("clusterd", s.tested.clusterd)
		s.site.Restart(m)
		s.site.AwaitHealthy()
		if _, err := s.disturbLeader(ctx, Fault{}, actionFor(KillLeader)); err != nil {
			return did, err
		}
		s.site.AwaitHealthy()
	}
	s.site.Install("clusterd", s.tested.clusterd)
	s.site.Install("clusterctl", s.tested.clusterctl)
	_, err := s.site.Admin.Try(ctx, "clusterctl worker reload w1 w2; clusterctl masters finish-upgrade")
	return did, err
}
