package workerdata

import (
	"context"
	"log/slog"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"google.golang.org/protobuf/proto"
)

func TestWorkerDataSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	start := func() *Dir {
		d := Load(Deps{Log: slog.New(slog.DiscardHandler), Path: disk.Path("new/data"),
			Go: func(f func(context.Context)) { f(t.Context()) }})
		scope.Must(t, d.Lock(func(...string) {}))
		return d
	}
	spark := &config.Worker{IDPattern: "worker-%s-%s-%d"}
	d := start()
	defer func() { _ = d.Close() }()
	restart := func() {
		disk.Cut(d.Close)
		d = start()
	}

	_, err := d.ChooseID("w1", spark, 1)
	scope.Must(t, err)
	restart()
	if id, err := d.ChooseID("", spark, 1); err != nil || id != "w1" {
		t.Errorf("ID = %q, %v; want w1", id, err)
	}

	d.RecordUserNumber(42)
	restart()
	if got := d.HighestUserNumber(); got != 42 {
		t.Errorf("highest user number = %d, want 42", got)
	}

	mark := &clusterpb.LogMark{ClusterId: "c", Index: 7, Checksum: 8, TimeMs: 9}
	d.SetLogMark(mark)
	d.SaveLogMark()
	restart()
	if got := d.LogMark(); !proto.Equal(got, mark) {
		t.Errorf("log mark = %v, want %v", got, mark)
	}
}
