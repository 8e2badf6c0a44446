package overview

import "testing"

// After clusterctl masters voters 5, three masters are still three voters.
func TestStatusCountsThoseThatVote(t *testing.T) {
	t.Parallel()
	s := Status{Healthy: true, FailureTolerance: 1, Voters: 5, Masters: []Master{{Voter: true}, {Voter: true},
		{Voter: true}, {}}}
	if got, want := s.Quorum(), "1 of 3 voters may fail; 5 are meant to vote"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	s.Voters = 3
	if got, want := s.Quorum(), "1 of 3 voters may fail"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
