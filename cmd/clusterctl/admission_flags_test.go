package main

import (
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/runflags"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/urfave/cli/v2"
)

const admissionFlags = "--queue etl --priority -2 --label gpu --label ssd,fast "

func TestAdmissionFlagsOfSubmit(t *testing.T) {
	t.Parallel()
	r, err := requestOf(t, strings.Fields(admissionFlags+"--conf spark.firesteel.queue=other etl.py")...)
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"queue": "etl", "priority": "-2", "labels": "gpu,ssd,fast"} {
		if got := r.GetProperties()["spark.firesteel."+key]; got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

func TestAdmissionFlagsOfRun(t *testing.T) {
	t.Parallel()
	var got cluster.Admission
	app := newApp()
	app.Command("run").Action = func(c *cli.Context) error {
		spec, err := runflags.Spec(c)
		if err == nil {
			got = spec.Admission
		}
		return err
	}
	err := app.Run(strings.Fields("clusterctl run " + admissionFlags + "--share-with bob,@audit -- -- true"))
	want := cluster.Admission{Queue: "etl", Priority: -2, Labels: []string{"gpu", "ssd", "fast"},
		ViewUsers: []string{"bob"}, ViewGroups: []string{"audit"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
