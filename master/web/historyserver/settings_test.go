package historyserver

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

func TestServerGetsTheStorageSettingsOfItsApplication(t *testing.T) {
	t.Parallel()
	w, m := newWorld(t), fsmtest.New(t)
	w.deps.State = m.State
	w.deps.Site.Site.Properties = map[string]string{"spark.hadoop.fs.s3a.endpoint": "site", "spark.driver.cores": "8",
		"spark.driver.extraClassPath": "/s3/*"}
	m.Do(&fsm.ChangeSettings{Set: map[string]string{
		"spark.firesteel.connect.default.spark.hadoop.fs.s3a.path.style.access": "true"}}, nil)
	m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, Secret: fsm.UserSecret{Salt: make([]byte, 16)},
		Token: fsm.Token{ID: "ana", Hash: make([]byte, 32)}}, nil)
	setSecret := func(at int64) {
		m.Do(&fsm.SetSecret{Secret: fsm.Secret{ID: fsm.SecretID{User: "ana", Name: "key"}, Ciphertext: []byte{1},
			Updated: at}}, nil)
	}
	setSecret(1)
	description, err := messages.EncodeDriverDescription(&messages.DriverDescription{Command: messages.Command{
		Environment: map[string]string{"AWS_REGION": "eu-1", "DATE": "today"},
		JavaOpts: []string{"-Dspark.hadoop.fs.s3a.endpoint=own", "-Dspark.jars.packages=a:b:1", "-Dspark.sql.x=1",
			"-Dspark.jars=/etl.jar,/hadoop-aws.jar", "-Dspark.driver.memory=64g",
			"-Dspark.driver.extraJavaOptions=-javaagent:a.jar -Djavax.net.ssl.trustStore='/my ca'"},
	}}, messages.Env{Classes: releases.Tables()[0]})
	if err != nil {
		t.Fatal(err)
	}
	var done fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 1, MemoryMB: 1,
		Release: fsmtest.Release, Owner: "ana", Description: description}}, &done)
	a := justEnded("s3a://logs/events", done.DriverID)
	a.Admission.Secrets = []string{"AWS_SECRET_ACCESS_KEY=key", "PGPASSWORD=removed", "OTHER=strangers/key"}

	own, want := w.specsFor(a)[0], w.specFor(a).Properties
	maps.Copy(want, map[string]string{"spark.hadoop.fs.s3a.endpoint": "own", "spark.jars.packages": "a:b:1",
		"spark.hadoop.fs.s3a.path.style.access": "true", "spark.driver.extraClassPath": "/s3/*",
		"spark.jars": "/hadoop-aws.jar", "spark.firesteel.secret.AWS_SECRET_ACCESS_KEY": "key",
		"spark.firesteel.submission.sparkDefaults": "true",
		appconf.DriverExtraJavaOptionsKey:          `-XX:+ExitOnOutOfMemoryError "-Djavax.net.ssl.trustStore=/my ca"`})
	if !maps.Equal(own.Properties, want) || !maps.Equal(own.Environment, map[string]string{"AWS_REGION": "eu-1"}) {
		t.Errorf("got  %v, %v\nwant %v", own.Properties, own.Environment, want)
	}
	if w.specsFor(a)[0].Key() != own.Key() {
		t.Error("the same settings get another server")
	}
	setSecret(2)
	if w.specsFor(a)[0].Key() == own.Key() {
		t.Error("the server keeps a replaced secret")
	}
	a.EventLogDir = "hdfs:/events"
	if got := w.specsFor(a)[0].Properties; got["spark.jars.packages"]+got["spark.jars"] != "" {
		t.Errorf("HDFS needs no libraries: %v", got)
	}
	a.Owner = "bob"
	if got := w.specsFor(a)[0].Properties; got["spark.hadoop.fs.s3a.endpoint"] != "site" ||
		got["spark.firesteel.secret.AWS_SECRET_ACCESS_KEY"] != "" {
		t.Errorf("the application of another owner gets %v", got)
	}
	a.EventLogDir = "file:/events"
	if specs := w.specsFor(a); len(specs) != 1 || specs[0].Key() != w.specFor(a).Key() {
		t.Errorf("a local log gets %+v", specs)
	}
}

// failingVariants starts only plain servers.
type failingVariants struct {
	*world
	state fsm.DriverState
}

func (f failingVariants) Ensure(ctx context.Context, spec servers.Spec) (servers.Server, error) {
	if strings.Contains(spec.Name, "+") {
		return servers.Server{}, &servers.EndedError{ID: "driver-8", State: f.state, LogTail: "private"}
	}
	return f.world.Ensure(ctx, spec)
}

func TestPlainServerReplacesOneThatFails(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		state       fsm.DriverState
		reply, want string
	}{
		{fsm.DriverFailed, "ok", ""},
		{fsm.DriverKilled, "ok", "driver-8 has stopped"},
		{fsm.DriverFailed, "error java.lang.ClassNotFoundException: S3AFileSystem", "clusterctl libraries add s3"},
		{fsm.DriverFailed, "error No AWS Credentials provided", "Check the endpoint and keys"},
		{fsm.DriverFailed, "error other", "clusterctl logs --stderr driver-8"},
	} {
		w := newWorld(t)
		w.deps.Servers, w.reply = failingVariants{w, c.state}, c.reply
		err := w.open(justEnded("s3a://logs/events", ""), time.Minute)
		if (err == nil) != (c.want == "") ||
			err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "private")) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
