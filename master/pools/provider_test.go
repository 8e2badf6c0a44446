package pools

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const joinToken = "fs-worker-0123456789012345678901234567890123456789012345678901234567890123-abcdefghij-secret@m1"

// install returns a pool whose provider is a script.
func install(t *testing.T, script string) (Programs, *fsm.PoolSpec) {
	r := Programs{Dir: t.TempDir(), MasterURL: func() string { return "spark://m1:7077" }}
	if err := os.WriteFile(filepath.Join(r.Dir, "own"), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	return r, &fsm.PoolSpec{Name: "burst", Provider: "own", Options: map[string]string{"token": "$(a) 'b'"},
		Worker: fsm.PoolWorker{Cores: 2, MemoryMB: 1024}}
}

func TestProviderGetsItsTokenOnlyAsInput(t *testing.T) {
	t.Setenv("FIRESTEEL_TOKEN", "the master's")
	r, spec := install(t, `echo "$* ${FIRESTEEL_TOKEN:-}" >&2; cat >&2; exit 3`)
	_, err := r.Start(t.Context(), spec, "w", joinToken)
	const want = "own start failed (exit status 3): start w masterUrl=spark://m1:7077 token=[token]@m1 cores=2 " +
		"memoryMb=1024 gpus=0 labels=instance=w,pool=burst spark= pool=burst option.token=$(a) 'b'"
	if err == nil || err.Error() != want {
		t.Errorf("got %v\nwant %s", err, want)
	}
}

func TestSlowProviderIsKilledWithItsChildren(t *testing.T) {
	r, spec := install(t, "sleep 600 & sleep 600")
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := r.Stop(ctx, spec, "w", ""); err == nil || err.Error() != "own stop timed out" {
		t.Error(err)
	}
}

func TestEndlessProviderIsStopped(t *testing.T) {
	r, spec := install(t, "yes")
	if _, err := r.List(t.Context(), spec); err == nil || err.Error() != "own list printed more than 4 MiB" {
		t.Error(err)
	}
}

func TestListIsRejectedWhole(t *testing.T) {
	r, spec := install(t, `printf 'a running\r\n\nb queued Nodes  are down\n'`)
	listed, err := r.List(t.Context(), spec)
	if want := map[string]Status{"a": {Phase: Running}, "b": {Queued, "Nodes are down"}}; !maps.Equal(listed, want) {
		t.Errorf("listed %v, %v", listed, err)
	}
	for _, script := range []string{"echo a running; echo warning: slow", "echo a running; exit 1",
		"yes a running | head -c 5000000"} {
		r, spec := install(t, script)
		if listed, err := r.List(t.Context(), spec); err == nil || listed != nil {
			t.Errorf("%s has listed %d instances, %v", script, len(listed), err)
		}
	}
}

func TestProviderThatOthersCanChangeIsNotRun(t *testing.T) {
	for _, entry := range []string{"own", "."} {
		r, spec := install(t, "")
		if err := os.Chmod(filepath.Join(r.Dir, entry), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := r.Stop(t.Context(), spec, "w", ""); err == nil ||
			!strings.Contains(err.Error(), "untrusted provider") {
			t.Errorf("with a writable %q: %v", entry, err)
		}
	}
}

func FuzzList(f *testing.F) {
	f.Add("a running\nb queued Resources\n")
	f.Add("a exited " + strings.Repeat("é", 1_000_000))
	f.Fuzz(func(t *testing.T, out string) {
		listed, _ := parseList(out)
		for name, status := range listed {
			if name == "" || len(status.Detail) > maxDetail {
				t.Errorf("%q has %+v", name, status)
			}
		}
	})
}

func TestStopGetsTheIDThatStartHasPrinted(t *testing.T) {
	r, spec := install(t, `if [ "$1" = start ]; then printf 'noise\nid=i-0abc\n'; else grep -qx id=i-0abc; fi`)
	id, err := r.Start(t.Context(), spec, "w", joinToken)
	if err = errors.Join(err, r.Stop(t.Context(), spec, "w", id)); err != nil {
		t.Errorf("with the ID %q: %v", id, err)
	}
}
