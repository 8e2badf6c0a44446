package master

import (
	"context"
	"errors"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/grpc"
)

// admitter submits work of one kind with a request, under a name that the client claims.
type admitter func(
	t *testing.T, m *Master, conn func() *grpc.ClientConn, claimed string, r cluster.Admission,
) (fsm.Admission, error)

// tokenAdmitters are the kinds of submission that use gRPC.
var tokenAdmitters = map[string]admitter{
	"native application": admitNative, "cluster-mode driver": admitDriver, "detached job": admitJob,
}

func admissionEnv(r cluster.Admission) map[string]string {
	return map[string]string{"FIRESTEEL_QUEUE": r.Queue, "FIRESTEEL_PRIORITY": strconv.Itoa(r.Priority),
		"FIRESTEEL_LABELS": strings.Join(r.Labels, ","), "FIRESTEEL_VIEW_USERS": strings.Join(r.ViewUsers, ","),
		"FIRESTEEL_VIEW_GROUPS": strings.Join(r.ViewGroups, ",")}
}

// storedAdmission waits for an application or a driver, and returns its admission.
func storedAdmission(t *testing.T, m *Master, id string) (admitted fsm.Admission) {
	t.Helper()
	eventually(t, m, id, func(s *fsm.State) bool {
		if a, ok := s.App(id); ok {
			admitted = a.Admission
			return true
		}
		d, ok := s.Driver(id)
		if ok {
			admitted = d.Admission
		}
		return ok
	})
	return admitted
}

func admitSpark(
	t *testing.T, m *Master, _ func() *grpc.ClientConn, claimed string, r cluster.Admission,
) (fsm.Admission, error) {
	for _, table := range dialects(t) {
		driver := newSparkSide(t, table, peers.Driver, wire.Address{})
		registration := driver.application("job", 0)
		registration.App.User, registration.App.Command.Environment = claimed, admissionEnv(r)
		sendOn(t, driver.dial(m), registration)
		switch reply, _ := next[messages.Message](driver); reply := reply.(type) {
		case *messages.RegisteredApplication:
			return storedAdmission(t, m, reply.AppID), nil
		case *messages.ApplicationRemoved: // Spark logs the reason
			return fsm.Admission{}, errors.New(reply.Reason)
		}
	}
	return fsm.Admission{}, errors.New("no response")
}

func admitNative(
	t *testing.T, m *Master, conn func() *grpc.ClientConn, claimed string, r cluster.Admission,
) (fsm.Admission, error) {
	source := cluster.NewMasters(cluster.MastersConfig{Addresses: []string{m.RPCAddr()}, Timeout: patience,
		Open: func(string) (*grpc.ClientConn, error) { return conn(), nil }})
	t.Cleanup(source.Close)
	s, err := source.Register(t.Context(), cluster.Application{Name: "job", User: claimed, Cores: 1, MemoryMiB: 256,
		Addresses: []string{"127.0.0.1:7"}, Admission: r})
	if err != nil {
		return fsm.Admission{}, err
	}
	return storedAdmission(t, m, s.ID()), nil
}

func submitDriverWith(ctx context.Context, conn *grpc.ClientConn, claimed string, r cluster.Admission) (string, error) {
	properties := map[string]string{"spark.app.name": "job", "spark.executorEnv.NOTE": "private-note"}
	for name, value := range admissionEnv(r) {
		properties["spark.executorEnv."+name] = value
	}
	reply, err := clusterpb.NewAdminClient(conn).SubmitDriver(ctx, &clusterpb.SubmitDriverRequest{
		AppResource: "file:/x/app.jar", MainClass: "org.acme.Main", Properties: properties,
		Args: []string{"private-argument"}, Environment: map[string]string{"SPARK_USER": claimed}})
	return reply.GetDriverId(), err
}

func admitDriver(
	t *testing.T, m *Master, conn func() *grpc.ClientConn, claimed string, r cluster.Admission,
) (fsm.Admission, error) {
	id, err := submitDriverWith(t.Context(), conn(), claimed, r)
	if err != nil {
		return fsm.Admission{}, err
	}
	return storedAdmission(t, m, id), nil
}

func submitJobWith(ctx context.Context, conn *grpc.ClientConn, claimed string, r cluster.Admission) (string, error) {
	jobs, upload := clusterpb.NewJobsClient(conn), "upload-"+r.Queue
	_, err := jobs.UploadRequest(ctx, &clusterpb.UploadRequestChunk{Upload: upload, Data: []byte("request")})
	if err != nil {
		return "", err
	}
	reply, err := jobs.SubmitJob(ctx, &clusterpb.SubmitJobRequest{Upload: upload, Chunks: 1, Name: "job",
		User: claimed, Admission: r.Proto()})
	return reply.GetId(), err
}

func admitJob(
	t *testing.T, m *Master, conn func() *grpc.ClientConn, claimed string, r cluster.Admission,
) (fsm.Admission, error) {
	id, err := submitJobWith(t.Context(), conn(), claimed, r)
	if err != nil {
		return fsm.Admission{}, err
	}
	return storedAdmission(t, m, id), nil
}

// enableTestQueues creates etl for ana and the group analytics, ml for another user, and default for all.
func enableTestQueues(t *testing.T, m *Master) {
	t.Helper()
	c := fsm.DefaultQueueConfig()
	etl, ml := c.Queues[0], c.Queues[0]
	etl.Name, etl.Users, etl.Groups = "etl", []string{"ana"}, []string{"analytics"}
	ml.Name, ml.Users = "ml", []string{"other"}
	c.Queues = append([]fsm.QueueSpec{etl, ml}, c.Queues...)
	if _, err := propose[fsm.QueuesConfigured](t.Context(), m, &fsm.ConfigureQueues{Config: c, At: 1}); err != nil {
		t.Fatal(err)
	}
}

// checkAdmissions submits as a user whom etl admits.
func checkAdmissions(
	t *testing.T, m *Master, admit admitter, conn func() *grpc.ClientConn, claimed string, want fsm.Admission,
) {
	t.Helper()
	want.Queue = "etl"
	if got, err := admit(t, m, conn, claimed, cluster.Admission{}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("without a request: got %+v, %v, want %+v", got, err, want)
	}
	r := cluster.Admission{Queue: "default", Priority: -2, Labels: []string{"ssd", "gpu"}, ViewUsers: []string{"eve"},
		ViewGroups: []string{"audit"}}
	want.Queue, want.Priority, want.Labels = "default", -2, []string{"gpu", "ssd"}
	want.ViewUsers, want.ViewGroups = r.ViewUsers, r.ViewGroups
	if got, err := admit(t, m, conn, claimed, r); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	for queue, reason := range map[string]string{
		"nope": `queue not found: "nope"; available queues: etl, default`, "ml": "cannot submit to queue ml",
	} {
		_, err := admit(t, m, conn, claimed, cluster.Admission{Queue: queue})
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("queue %s: got %v, want %s", queue, err, reason)
		}
	}
}

// Without authentication, the principal is the name that the client gives. A follower decides as the leader does.
func TestAdmissionOfAllKinds(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	enableTestQueues(t, leaderOf(t, masters))
	m := follower(t, masters)
	eventually(t, m, "queues", func(s *fsm.State) bool { return s.QueueConfig() != nil })
	conn := func() *grpc.ClientConn {
		conn, err := patientConn(nil, m.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	want := fsm.Admission{Principal: "ana"}
	t.Run("Spark application", func(t *testing.T) { checkAdmissions(t, m, admitSpark, conn, "ana", want) })
	for kind, admit := range tokenAdmitters {
		t.Run(kind, func(t *testing.T) { checkAdmissions(t, m, admit, conn, "ana", want) })
	}
}

// managedToken adds a submitter, and returns their token.
func (g *guarded) managedToken(name string, groups ...string) string {
	g.Helper()
	reply, err := clusterpb.NewUsersClient(g.conn(g.token("root", fsm.RoleAdministrator))).AddUser(g.Context(),
		&clusterpb.AddUserRequest{Name: name, Role: "submitter", Groups: groups})
	if err != nil {
		g.Fatal(err)
	}
	return reply.GetToken()
}

func TestAdmissionIgnoresTheNameThatAUserClaims(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	enableTestQueues(t, g.Master)
	bob := g.managedToken("bob", "analytics")
	for kind, admit := range tokenAdmitters {
		t.Run(kind, func(t *testing.T) {
			checkAdmissions(t, g.Master, admit, func() *grpc.ClientConn { return g.conn(bob) }, "other",
				fsm.Admission{Principal: "bob", Groups: []string{"analytics"}})
		})
	}
}
