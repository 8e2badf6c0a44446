package sparkhome

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/powerloss"
)

func TestLibrariesSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, f := powerloss.Mount(t), newFixture(t)
	set := f.set("delta", "delta:1")
	jar := set.Jars[0].File()
	f.must(f.Download(t.Context(), []libraries.Set{set}, disk.Path("new/jars")))
	disk.Cut()
	disk.Holds("new/jars/"+jar, jar)

	want := libraries.Record{Sets: map[string][]string{set.Name: {jar}}, Added: []string{jar}}
	f.must(settle(disk.Path("new/jars"), want))
	disk.Cut()
	if got, err := libraries.ReadRecord(disk.Path("new/jars")); err != nil || !reflect.DeepEqual(got.Sets, want.Sets) {
		t.Errorf("record = %+v, %v; want %+v", got, err, want)
	}
}
