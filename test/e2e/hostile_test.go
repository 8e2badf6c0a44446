//go:build realspark

package e2e

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// attacks are what attackers send. Then they wait, and read nothing.
var attacks = map[string][]byte{
	"nothing":           nil,
	"a part of a frame": append(binary.BigEndian.AppendUint64(nil, 100<<20), 3, 0, 0),
	"a handshake's half": append(
		binary.BigEndian.AppendUint64(nil, 43),
		"\x03\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x16\xea\x00\x00\x00\x0dsparkSaslUser\x00\x00\x00\x00"...),
	"HTTP's half":   []byte("POST /v1/submissions/create HTTP/1.1\r\nContent-Length: 99999999\r\nX: "),
	"HTTP/2's half": []byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\xff\xff\x01\x00\x00\x00\x00\x01"),
	"noise":         noise(4096),
}

func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}

// attack opens connections to ports and keeps them until the context ends. The result is how many
// were opened, when all have been.
func attack(ctx context.Context, ports []string, each int) <-chan int64 {
	var count atomic.Int64
	var all sync.WaitGroup
	opened := make(chan int64, 1)
	for _, port := range ports {
		for _, attack := range attacks {
			all.Add(1)
			go func() {
				var open []net.Conn
				for range each {
					c, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", port)
					if err != nil {
						continue // refused: that is the master's right
					}
					count.Add(1)
					open = append(open, c)
					_ = c.SetWriteDeadline(time.Now().Add(time.Second))
					_, _ = c.Write(attack)
				}
				all.Done()
				<-ctx.Done()
				for _, c := range open {
					c.Close()
				}
			}()
		}
	}
	go func() { all.Wait(); opened <- count.Load() }()
	return opened
}

// TestHostileConnections: while attackers open 10,000 connections to all ports of the master and send halves of
// what belongs there, a job goes on, others can ask, and the master's memory stays bounded.
func TestHostileConnections(t *testing.T) {
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Cores: 2, Memory: 2048, Homes: suite.releases,
		Properties: authenticated("spark.network.crypto.enabled", "true")})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	conf := authenticated("spark.network.crypto.enabled", "true", "spark.cores.max", "1")
	jobs := []*spark.Job{
		s.launch(suite.releases[0], spark.JobConfig{Program: "rounds", Args: []string{"until"}, Conf: conf}),
	}
	s.atRound(jobs, nil)

	m := s.Masters[0]
	before := residentMiB(t, m.Process().PID())
	ports := []string{m.Spark(), m.RPC(), m.Web()[len("http://"):]}
	const total = 10_000
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	began := time.Now()
	all := attack(ctx, ports, total/len(ports)/len(attacks)+1)
	var slowest time.Duration
	var opened int64
	most := before
	for last := false; !last; {
		select {
		case opened = <-all:
			last = true // one more round with all of them
		default:
		}
		s.atRound(jobs, marks(jobs))
		asked := time.Now()
		s.must(askPage(s.ctx, m.Web()+"/v1/cluster"))
		slowest = max(slowest, time.Since(asked))
		most = max(most, residentMiB(t, m.Process().PID()))
	}
	t.Logf("%d connections of attackers in %.0f s: the master had %d MiB before and at most %d MiB, the slowest "+
		"answer took %s", opened, time.Since(began).Seconds(), before, most, slowest)
	if opened < total/2 {
		t.Errorf("only %d connections were opened", opened)
	}
	if most > before+512 {
		t.Errorf("the master grew from %d MiB to %d MiB", before, most)
	}
	s.stop(jobs...)
}

func askPage(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	_, err = io.Copy(io.Discard, answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = errors.Join(err, fmt.Errorf("%s answers %s", url, answer.Status))
	}
	return err
}

// residentMiB returns the resident memory of a process.
func residentMiB(t *testing.T, pid int) int {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		t.Fatal(err)
	}
	var size, resident int
	if _, err := fmt.Sscan(string(b), &size, &resident); err != nil {
		t.Fatal(err)
	}
	return resident * os.Getpagesize() >> 20
}
