package client_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/clienttest"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// showDriver sends a request and returns the address of the master that responded.
func showDriver(t *testing.T, c *client.Client) (string, error) {
	r, err := c.Admin().ShowDriver(t.Context(), &clusterpb.ShowDriverRequest{Id: "d"})
	return r.GetDriver().GetWorkerId(), err
}

func hang(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// failing returns a master that responds with an error to its first requests.
func failing(t *testing.T, requests int32, err error) *clienttest.Master {
	var calls atomic.Int32
	return clienttest.Serve(t, &clienttest.Master{Show: func(context.Context) error {
		if calls.Add(1) <= requests {
			return err
		}
		return nil
	}})
}

func TestMastersThatDoNotAnswerAreLeft(t *testing.T) {
	t.Parallel()
	hangs := clienttest.Serve(t, &clienttest.Master{Show: hang})
	follows := clienttest.Serve(t, &clienttest.Master{Show: func(context.Context) error {
		return (&rpc.NotLeaderError{LeaderID: "m9"}).GRPCStatus().Err()
	}})
	unwell := clienttest.Serve(t, &clienttest.Master{Show: func(context.Context) error {
		return status.Error(codes.Unavailable, "not now")
	}})
	old := clienttest.Serve(t, &clienttest.Master{Show: func(context.Context) error {
		return status.Error(codes.Unimplemented, "what?")
	}})
	good := clienttest.Serve(t, &clienttest.Master{})
	for name, addr := range map[string]string{
		"frozen": clienttest.Frozen(t), "gone": clienttest.Gone(t), "hangs": hangs.Address, "follows": follows.Address,
		"unwell": unwell.Address,
		"old":    old.Address,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := clienttest.Client(t, time.Minute, addr, good.Address)
			who, err := showDriver(t, c)
			if err != nil || who != good.Address {
				t.Errorf("%s responded: %v", who, err)
			}
			if c.Addresses()[0] != good.Address {
				t.Error("the one that answers is not asked first from now on")
			}
		})
	}
}

// A final error comes from the first master; a leader that is elected late is waited for.
func TestAnswersAreTaken(t *testing.T) {
	t.Parallel()
	refuses := clienttest.Serve(t, &clienttest.Master{Show: func(context.Context) error {
		return status.Error(codes.NotFound, "no such driver")
	}})
	never := clienttest.Serve(t, &clienttest.Master{})
	_, err := showDriver(t, clienttest.Client(t, time.Minute, refuses.Address, never.Address))
	if status.Code(err) != codes.NotFound || err.Error() != "no such driver" || never.Requests.Load() != 0 {
		t.Errorf("%v; the other was asked %d times", err, never.Requests.Load())
	}
	late := failing(t, 3, status.Error(codes.Unavailable, "no leader"))
	if who, err := showDriver(t, clienttest.Client(t, time.Minute, late.Address)); err != nil || who != late.Address {
		t.Errorf("%s, %v", who, err)
	}
}

// A request that is not idempotent is not sent to a second master while the first has not answered.
func TestAskOnce(t *testing.T) {
	t.Parallel()
	slow := clienttest.Serve(t, &clienttest.Master{Show: func(ctx context.Context) error {
		select {
		case <-time.After(2500 * time.Millisecond): // longer than an idempotent request waits
		case <-ctx.Done():
		}
		return nil
	}})
	second := clienttest.Serve(t, &clienttest.Master{})
	c := clienttest.Client(t, time.Minute, clienttest.Gone(t), slow.Address, second.Address)
	who, err := showDriver(t, c.Once())
	if err != nil || who != slow.Address || second.Requests.Load() != 0 {
		t.Errorf("%s answered, %v; the second was asked %d times", who, err, second.Requests.Load())
	}
}

func TestNoMasterAnswers(t *testing.T) {
	t.Parallel()
	a, b := clienttest.Gone(t), clienttest.Gone(t)
	_, err := showDriver(t, clienttest.Client(t, time.Minute, a, b))
	if !errors.Is(err, client.ErrUnavailable) || !strings.Contains(err.Error(), a) ||
		!strings.Contains(err.Error(), b) {
		t.Errorf("%v", err)
	}
	hangs := clienttest.Serve(t, &clienttest.Master{Show: hang})
	_, err = showDriver(t, clienttest.Client(t, 100*time.Millisecond, hangs.Address))
	if !errors.Is(err, client.ErrUnavailable) || !strings.Contains(err.Error(), "within 100ms") ||
		!strings.Contains(err.Error(), hangs.Address) {
		t.Errorf("%v", err)
	}
	// The end of a request's time may reach the client from the master first.
	reset := &client.Failure{Address: "m", Err: status.Error(codes.Canceled, "stream terminated by RST_STREAM")}
	if strings.Contains(reset.Error(), "RST") || !strings.Contains(reset.Error(), "may have no leader") {
		t.Error(reset)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = clienttest.Client(t, time.Minute, hangs.Address).Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
}

func TestNotSentOnlyWithoutAConnection(t *testing.T) {
	t.Parallel()
	if _, err := showDriver(t, clienttest.Client(t, time.Minute, clienttest.Gone(t))); !client.NotSent(err) {
		t.Errorf("a refused connection counts as sent: %v", err)
	}
	old := failing(t, math.MaxInt32, status.Error(codes.Unimplemented, "unknown service"))
	_, err := showDriver(t, clienttest.Client(t, time.Minute, old.Address, clienttest.Gone(t)))
	if !errors.Is(err, client.ErrUnavailable) || client.NotSent(err) {
		t.Errorf("a request that one master received counts as not sent: %v", err)
	}
}

func TestTimeoutDuringARetryKeepsTheCause(t *testing.T) {
	t.Parallel()
	for timeout := 500 * time.Millisecond; timeout < time.Minute; timeout *= 2 { // until there was time for a retry
		var calls atomic.Int32
		m := clienttest.Serve(t, &clienttest.Master{Show: func(ctx context.Context) error {
			if calls.Add(1) == 1 {
				return status.Error(codes.Unavailable, "worker w2 is down")
			}
			<-ctx.Done()
			return ctx.Err()
		}})
		_, err := showDriver(t, clienttest.Client(t, timeout, m.Address))
		if calls.Load() > 1 {
			if !strings.Contains(fmt.Sprint(err), "worker w2 is down") {
				t.Errorf("the cause is lost: %v", err)
			}
			return
		}
	}
	t.Fatal("the request was never retried")
}

func TestAPortForHTTPIsNamed(t *testing.T) {
	t.Parallel()
	pages := httptest.NewServer(http.NotFoundHandler())
	defer pages.Close()
	_, err := showDriver(t, clienttest.Client(t, time.Minute, pages.Listener.Addr().String()))
	if err == nil || !strings.Contains(err.Error(), "gRPC") || !strings.HasPrefix(err.Error(), "not logged in") ||
		!errors.Is(err, client.ErrUnavailable) {
		t.Error(err)
	}
}

func TestAdviceWhenNoMasterAnswers(t *testing.T) {
	t.Parallel()
	for want, err := range map[string]error{
		"check --address":  errors.New("connection refused"),
		"the master logs":  access.ErrUnchecked,
		"an older version": status.Error(codes.Unimplemented, "unknown method FinishUpgrade"),
	} {
		got := clienttest.Client(t, time.Minute).Unavailable(client.Failures{{Address: "m1:7078", Err: err}}, 0)
		if !strings.Contains(got.Error(), want) {
			t.Errorf("%v: want the advice %q", got, want)
		}
	}
}

func TestTransientErrorsAreRetried(t *testing.T) {
	t.Parallel()
	for _, code := range []codes.Code{codes.Unavailable, codes.ResourceExhausted, codes.Aborted, codes.Internal} {
		m := failing(t, 2, status.Error(code, "later"))
		if _, err := showDriver(t, clienttest.Client(t, time.Minute, m.Address)); err != nil || m.Requests.Load() != 3 {
			t.Errorf("%s: %v after %d requests", code, err, m.Requests.Load())
		}
	}
	behind := failing(t, 1, status.Error(codes.Unauthenticated, "unknown run"))
	c := client.New(client.Config{Addresses: []string{behind.Address}, Timeout: time.Minute,
		AlsoRetry: []codes.Code{codes.Unauthenticated}})
	defer c.Close()
	if _, err := showDriver(t, c); err != nil {
		t.Errorf("AlsoRetry: %v", err)
	}
}

func TestOldMastersAreNotRetried(t *testing.T) {
	t.Parallel()
	old := failing(t, math.MaxInt32, status.Error(codes.Unimplemented, "unknown service"))
	_, err := showDriver(t, clienttest.Client(t, time.Minute, old.Address, clienttest.Gone(t)))
	if !errors.Is(err, client.ErrUnavailable) || old.Requests.Load() != 1 {
		t.Errorf("%v after %d requests", err, old.Requests.Load())
	}
}

// The driver of a detached job fails permanently on this code, instead of restarting.
func TestLastingExhaustionKeepsItsCode(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	full := failing(t, math.MaxInt32, status.Error(codes.ResourceExhausted, "disk full"))
	_, err := showDriver(t, clienttest.Client(t, time.Hour, full.Address, clienttest.Gone(t)).Persistent())
	if status.Code(err) != codes.ResourceExhausted {
		t.Error(err)
	}
}

func TestPersistentWaitsOutAnOutage(t *testing.T) {
	t.Parallel()
	attempts := 0
	_, err := client.Do(t.Context(), clienttest.Client(t, time.Minute, clienttest.Gone(t)).Persistent(),
		func(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ShowDriverReply, error) {
			if attempts++; attempts == 3 {
				return nil, nil
			}
			return clusterpb.NewAdminClient(conn).ShowDriver(ctx, &clusterpb.ShowDriverRequest{})
		})
	if err != nil {
		t.Errorf("%v after %d attempts", err, attempts)
	}
}
