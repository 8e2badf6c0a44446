package discovery

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestMasterList(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "masters.json")
	open := func(given string) *MasterList {
		t.Helper()
		l := NewMasterList([]string{given})
		if err := l.Load(file); err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := open("m1:7077")
	replace := func(masters ...*clusterpb.MasterAddress) {
		t.Helper()
		if err := l.Replace("ours", masters); err != nil {
			t.Fatal(err)
		}
	}
	check := func(want ...string) {
		t.Helper()
		if given, learned, cluster := l.Addresses(); len(given) != 1 || !reflect.DeepEqual(learned, want) ||
			len(want) > 0 && cluster != "ours" {
			t.Errorf("given %v, learned %v of %q, want %v", given, learned, cluster, want)
		}
	}
	replace(&clusterpb.MasterAddress{Id: "m1", Spark: "m1:7077"}, &clusterpb.MasterAddress{Id: "m2", Spark: "m2:7077"})
	replace() // an empty list changes nothing
	if err := l.Add([]membership.Member{
		{Meta: membership.Meta{ID: "m3", ClusterID: "ours", Host: "[::1]", SparkPort: 7077}},
		{Meta: membership.Meta{ID: "m4", ClusterID: "theirs", Host: "m4", SparkPort: 7077}},
		{Meta: membership.Meta{ID: "m5", Host: "m5", SparkPort: 7077}},
	}); err != nil {
		t.Fatal(err)
	}
	check("m2:7077", "[::1]:7077")
	l = open("m1:7077") // the worker is restarted
	check("m2:7077", "[::1]:7077")
	// m2 has moved, m3 is down.
	replace(&clusterpb.MasterAddress{Id: "m2", Spark: "elsewhere:7077"}, &clusterpb.MasterAddress{Id: "m3"})
	check("elsewhere:7077", "[::1]:7077")
	replace(&clusterpb.MasterAddress{Id: "m2", Spark: "elsewhere:7077"}) // m3 was removed
	check("elsewhere:7077")
	l = open("another-cluster:7077")
	check()
}

// A learned address may have another owner now.
func TestLearnedAddressesMustBeOfTheSameCluster(t *testing.T) {
	t.Parallel()
	other := workertest.Serve(t, saying(`{"clusterId": "c", "masters": [{"rpc": "m9:7078"}]}`))
	if _, err := RequestView(t.Context(), nil, []string{other}, "ours"); err == nil {
		t.Error("a master of another cluster was believed")
	}
	if _, err := RequestView(t.Context(), nil, []string{other}, "c"); err != nil {
		t.Error(err)
	}
	if _, err := RequestView(t.Context(), []string{other}, nil, "ours"); err != nil {
		t.Errorf("the operator has named it: %v", err)
	}
}
