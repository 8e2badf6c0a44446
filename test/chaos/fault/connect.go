package fault

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var (
	anyRound = regexp.MustCompile(`^ROUND \d+ (ok|wrong|failed)`)
	badRound = regexp.MustCompile(`^ROUND \d+ (wrong|failed)`)
)

// startConnect starts bob's Spark Connect client if the workers have its release, and waits for a result.
func (s *scenario) startConnect(ctx context.Context) error {
	client, err := spark.FindConnectClient()
	served := func(r spark.Release) bool { return r.Version == client.Server.Version }
	if err != nil || !s.Jobs || !slices.ContainsFunc(s.Releases, served) {
		return err
	}
	program, err := client.Program(s.run, "connect_rounds")
	if err != nil {
		return err
	}
	s.connect, err = s.site.Bob.Start(client.Server,
		`eval "$(clusterctl env --connect)"; exec python3 `+reference.Quote(program))
	if err == nil {
		_, err = s.connect.WaitFor(ctx, spark.Round)
	}
	return err
}

// finishConnect waits for one more result, and stops the client and its server. A query may have failed
// only after a fault that can end the server.
func (s *scenario) finishConnect(ctx context.Context) error {
	if s.connect == nil {
		return nil
	}
	if _, err := s.connect.WaitNext(ctx, s.connect.Mark(), spark.Round); err != nil {
		return err
	}
	lastSuccess := s.began
	for _, l := range s.connect.Find(anyRound) {
		switch outcome := l.Match[1]; {
		case outcome == "ok":
			lastSuccess = l.At
		case outcome == "wrong" || !s.history.justifiesLoss(lastSuccess, l.At):
			s.problem("Spark Connect: %.500s", l.Text)
		}
	}
	killErr := s.connect.SignalGroup(syscall.SIGKILL)
	_, err := s.site.Bob.Try(ctx, "clusterctl connect stop default")
	return errors.Join(killErr, err)
}
