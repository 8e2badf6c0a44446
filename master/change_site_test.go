package master

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/rpc/authority"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
)

// changeSite is a cluster on which one user has each kind of work, for TestChangesUnderWork.
type changeSite struct {
	*catalogCluster
	users              pb.UsersClient
	worker             *goWorker
	owner, ownerToken  string
	script             string // the URL of an upload
	settings           map[string]string
	driverID, serverID string
}

func newChangeSite(t *testing.T, k changedKind) *changeSite {
	c := &changeSite{catalogCluster: newCatalogCluster(t, withGateway), owner: "ana", settings: k.settings}
	c.ownerToken, c.users = c.ana, c.usersAdmin()
	if k.prepare != nil {
		k.prepare(c)
	}
	conn, err := patientConn(credentialsOf(t, c.authority, authority.Worker, "w1").Dial, c.RPCAddr())
	c.must(nil, err)
	side := workerSide(t)
	hello := helloOf(side, "w1")
	hello.Cores, hello.MemoryMb = 64, 1<<17
	c.worker = sessionOn(t, conn, side, hello)
	c.worker.welcome()

	c.script = apiResult[struct{ URL string }](apiCaller{t, c.WebURL(), c.ownerToken}, "PUT /v1/uploads/a.py", "#").URL
	setWebhook("slack")(c)
	c.createSchedules()
	if k.followsDefault {
		c.followDefault()
	}
	reply, err := pb.NewAdminClient(c.conn(c.ownerToken)).SubmitDriver(t.Context(),
		c.request("spark.driver.supervise", "true"))
	c.driverID = c.mustLaunch(reply.GetDriverId(), err)
	c.serverID = c.mustLaunch(c.startServer("default"))
	time.Sleep(time.Millisecond) // a change must have a later time than the launches
	return c
}

func (c *changeSite) mustLaunch(id string, err error) string {
	if got := c.outcome(id, err); !strings.HasPrefix(got, anyLaunch) {
		c.Fatalf("before the change: %s", got)
	}
	return id
}

func (c *changeSite) request(key, value string) *pb.SubmitDriverRequest {
	properties := map[string]string{key: value}
	maps.Copy(properties, c.settings)
	return &pb.SubmitDriverRequest{AppResource: c.script, Properties: properties}
}

// outcome waits for the next launch of a driver. It returns its warehouse, secrets and queue, or why it has failed.
func (c *changeSite) outcome(id string, rejection error) string {
	if rejection != nil {
		return rejection.Error()
	}
	for timeout := time.After(patience); ; {
		if d, ended := c.fsm.State().CompletedDriver(id); ended {
			return d.Exception
		}
		select {
		case m := <-c.worker.inbox:
			if d, live := c.fsm.State().Driver(m.GetLaunchDriver().GetRunId()); live && d.ID == id {
				return c.describe(m.GetLaunchDriver(), d)
			}
		case <-time.After(20 * time.Millisecond): // the worker gets no message about a launch that has failed
			c.worker.send(&pb.WorkerMessage{})
		case <-timeout:
			c.Fatalf("%s was neither launched nor failed", id)
		}
	}
}

func (c *changeSite) describe(l *pb.LaunchDriver, d *fsm.Driver) string {
	if retained := d.Uploads != nil && strings.Contains(c.script, d.Uploads.SHA256[0]); d.Server == nil && !retained {
		c.Errorf("%s does not retain its script", d.ID)
	}
	warehouse := "no catalog"
	if l.GetCatalog() != "" {
		warehouse = teamcatalog.Warehouse(l.GetCatalogs()[0].GetProperties())
	}
	return fmt.Sprintf("launched with %s %s in queue %s", warehouse,
		slices.Collect(maps.Values(l.GetSecretVariables())), d.Admission.Queue)
}

// run starts a run of a schedule, and returns its driver or why it has none.
func (c *changeSite) run(name string) (id string, err error) {
	key := fsm.ScheduleKey{Owner: c.owner, Name: name}
	reply, err := c.schedulesAs(c.admin).RunSchedule(c.Context(), &pb.RunScheduleRequest{Name: key.String()})
	if err != nil {
		return "", err
	}
	var run *fsm.ScheduleRun
	eventually(c.T, c.Master, "the run has begun", func(s *fsm.State) bool {
		sc, _ := s.Schedule(key)
		run = sc.Run(reply.GetNumber())
		return run != nil && len(run.Attempts) > 0
	})
	if run.DriverID() == "" {
		return "", errors.New(run.Detail)
	}
	return run.DriverID(), nil
}

func (c *changeSite) reportDriver(r *pb.DriverReport) {
	c.worker.send(&pb.WorkerMessage{Message: &pb.WorkerMessage_Driver{Driver: r}})
}

func (c *changeSite) relaunch() (id string) {
	c.reportDriver(&pb.DriverReport{RunId: c.driverID, State: pb.DriverState_DRIVER_STATE_RELAUNCHING})
	return c.driverID
}

// startServer does what the gateway does for a new session, which also requires a submitter's token.
func (c *changeSite) startServer(name string) (id string, err error) {
	if _, err := c.as(c.ownerToken).ListCatalogs(c.Context(), &pb.ListCatalogsRequest{}); err != nil {
		return "", err
	}
	spec, err := c.servers.Complete(c.Context(), servers.Spec{Kind: fsm.ConnectServer, Name: name,
		By: admission.Submitter{User: c.owner}, Properties: c.settings})
	if err != nil {
		return "", err
	}
	server, err := c.servers.Start(c.Context(), spec)
	return server.ID, err
}

func (c *changeSite) wantDependents(r dependents.Record, want string) {
	reply, err := pb.NewAdminClient(c.conn(c.admin)).ListDependents(c.Context(),
		&pb.ListDependentsRequest{Kind: string(r.Kind), Name: cmp.Or(r.Name, c.tokenID())})
	c.must(nil, err)
	var kinds []string
	for _, d := range reply.GetDependents() {
		if d.GetOwner() == c.owner && !d.GetUncertain() {
			kinds = append(kinds, d.GetKind())
		}
	}
	if strings.Join(kinds, " ") != want {
		c.Errorf("dependents = %v, want %s", reply.GetDependents(), want)
	}
}

func (c *changeSite) wantOutdated(want string) {
	for _, id := range []string{c.driverID, c.serverID} {
		reply, err := pb.NewAdminClient(c.conn(c.admin)).ShowDriver(c.Context(), &pb.ShowDriverRequest{Id: id})
		c.must(nil, err)
		if got := strings.Join(reply.GetDriver().GetOutdated(), ", "); got != want {
			c.Errorf("%s is outdated in %q, want %q", id, got, want)
		}
	}
}

// The rest are the changes.

func (c *changeSite) createCatalog() {
	sales := teamCatalog("sales", "etl")
	c.must(c.put(sales))
	for _, user := range []string{"ana", "bob"} { // as after a worker has found no private tables
		if u, _ := c.fsm.State().User(user); u.DefaultCatalog == nil {
			c.must(nil, c.quorum.Propose(c.Context(),
				&fsm.SetDefaultCatalog{User: user, Catalog: fsm.DefaultCatalog{Name: "sales"}}, nil))
		}
	}
	sales = c.catalog()
	sales.GroupDefault = true
	c.must(c.put(sales))
}

func (c *changeSite) catalog() *pb.TeamCatalog {
	reply, err := c.as(c.admin).ListCatalogs(c.Context(), &pb.ListCatalogsRequest{})
	c.must(nil, err)
	return reply.GetCatalogs()[0]
}

func (c *changeSite) removeCatalog() {
	c.must(c.as(c.admin).RemoveCatalog(c.Context(), &pb.RemoveCatalogRequest{Name: "sales"}))
}

func (c *changeSite) rotateKey(read *pb.TeamCatalog, value string) error {
	_, err := c.as(c.admin).PutCatalog(c.Context(),
		&pb.PutCatalogRequest{Catalog: read, SecretValues: map[string][]byte{"key": []byte(value)}})
	return err
}

func setKey(value string) func(*changeSite) {
	return func(c *changeSite) { c.must(nil, c.setSecret(c.admin, "etl/key", value)) }
}

func (c *changeSite) removeKey() {
	c.must(pb.NewSecretsClient(c.conn(c.admin)).RemoveSecret(c.Context(),
		&pb.RemoveSecretRequest{Group: "etl", Name: "key"}))
}

// withQueue configures the queue etl with a setting, or removes it if that is "".
func withQueue(setting string) func(*changeSite) {
	file := "queues: [{name: default}]"
	if setting != "" {
		file = "queues: [{name: default}, {name: etl, " + setting + "}]"
	}
	return func(c *changeSite) {
		c.must(pb.NewQueuesClient(c.conn(c.admin)).ApplyQueues(c.Context(), &pb.ApplyQueuesRequest{File: []byte(file)}))
	}
}

func updateUser(r *pb.UpdateUserRequest) func(*changeSite) {
	r.Name = "ana"
	return func(c *changeSite) { c.must(c.users.UpdateUser(c.Context(), r)) }
}

func (c *changeSite) leaveGroup() {
	updateUser(&pb.UpdateUserRequest{RemoveGroups: []string{"etl"}})(c)
}

func (c *changeSite) removeUser() { c.revokeUser("ana") }

func (c *changeSite) newRobotToken() {
	c.owner, c.ownerToken = "robot", c.token("robot", fsm.RoleSubmitter)
}

func (c *changeSite) tokenID() string { return strings.Split(c.ownerToken, "-")[3] }

func (c *changeSite) revokeToken() {
	c.must(pb.NewAccessClient(c.conn(c.admin)).RevokeToken(c.Context(), &pb.RevokeTokenRequest{Id: c.tokenID()}))
}

func (c *changeSite) schedulesAs(token string) pb.SchedulesClient {
	return pb.NewSchedulesClient(c.conn(token))
}

func setWebhook(format string) func(*changeSite) {
	return func(c *changeSite) {
		c.must(c.schedulesAs(c.admin).SetWebhook(c.Context(),
			&pb.SetWebhookRequest{Name: "chat", Url: "http://127.0.0.1:1", Format: format}))
	}
}

func wantWebhook(format string) func(*changeSite) {
	return func(c *changeSite) {
		if w, _ := c.fsm.State().Webhook("chat"); w.Format != format {
			c.Errorf("webhook format = %q, want %s", w.Format, format)
		}
	}
}

func (c *changeSite) tryToRemoveWebhook() {
	_, err := c.schedulesAs(c.admin).RemoveWebhook(c.Context(), &pb.RemoveWebhookRequest{Name: "chat"})
	c.wantErrorWith(err, "webhook in use")
}

func (c *changeSite) createSchedules() {
	const leapDay = "0 0 29 2 *"
	c.must(c.schedulesAs(c.ownerToken).PutSchedules(c.Context(), &pb.PutSchedulesRequest{
		Schedules: []*pb.ScheduleDefinition{
			{Name: "classic", Cron: leapDay, Notify: []string{"chat"}, Driver: c.request("spark.app.name", "classic")},
			{Name: "connect", Cron: leapDay, Notify: []string{"chat"},
				Driver: c.request(appconf.ConnectClientKey, "default")},
		}}))
}

func (c *changeSite) removeSchedules() {
	for _, name := range []string{"classic", "connect"} {
		c.must(c.schedulesAs(c.ownerToken).RemoveSchedule(c.Context(), &pb.RemoveScheduleRequest{Name: name}))
	}
}

func (c *changeSite) exported() string {
	reply, err := c.schedulesAs(c.ownerToken).ExportSchedules(c.Context(),
		&pb.ExportSchedulesRequest{Names: []string{"classic"}})
	c.must(nil, err)
	return reply.GetFile()
}

func (c *changeSite) setRetries(exported string, retries int32) error {
	all, err := schedulefile.Parse([]byte(exported))
	if err != nil {
		return err
	}
	all[0].Retries = retries
	_, err = c.schedulesAs(c.ownerToken).PutSchedules(c.Context(),
		&pb.PutSchedulesRequest{Schedules: all, Replace: true, ReplacesFile: exported})
	return err
}
