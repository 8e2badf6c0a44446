//go:build realspark && recipes

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// orderStream sends each order of its inbox once, if its checkpoint is intact. It reports only committed batches.
const orderStream = withSession + `import pathlib, sys, time
home = pathlib.Path(sys.argv[1])
(home / "sent").touch()
def send(batch, _):
    with open(home / "sent", "a") as sent:
        sent.writelines(row.value + "\n" for row in batch.collect())
orders = spark.readStream.text(str(home / "inbox"))
query = orders.writeStream.foreachBatch(send).option("checkpointLocation", "checkpoint").start()
while True:
    query.processAllAvailable()
    print("SENT", *(home / "sent").read_text().split(), "END", flush=True)
    time.sleep(1)
`

// TestStreamOutlivesAPowerCut kills all masters and workers. The storage returns minutes after them, and a supervised
// stream continues from its checkpoint without a command.
func TestStreamOutlivesAPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases})
	site.UseMirrors(pythons.Find(t))
	f := newFixture(t, site.Cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	run := func(script string) string {
		t.Helper()
		out, err := site.Ana.Try(ctx, reference.InVenv+`await() { until eval "$1" >/dev/null 2>&1; do sleep 1; done; }
			order() { echo $1 >$1.txt; clusterctl storage cp $1.txt storage:~/inbox/$1.txt; }; `+script)
		f.must(err)
		return out
	}
	run("mkdir stream; touch stream/requirements.txt")
	site.Ana.Write("stream/orders.py", orderStream)
	run(`order a; cd stream; clusterctl driver submit --supervise --project . orders.py ` + site.Shared() +
		`/firesteel/users/ana >../id; await 'clusterctl logs $(cat ../id) | grep "SENT a END"'`)

	for _, m := range site.Masters {
		f.must(m.Kill())
	}
	for _, w := range site.Workers {
		f.must(w.Kill())
	}
	mountPoint := filepath.Join(site.SharedOutside(), "firesteel")
	f.must(os.Rename(mountPoint, mountPoint+".away"))
	f.must(os.Mkdir(mountPoint, 0o755))
	f.must(os.WriteFile(filepath.Join(mountPoint, storage.UnmountedMarker), nil, 0o644))
	f.must(site.Start())

	// Workers without the storage get no drivers, so the stream is pending.
	shown := run(`await 'clusterctl driver list | grep "broken installation"'; clusterctl explain $(cat id)
		clusterctl doctor | grep "$(cat id).*cannot start"`)
	if !strings.Contains(shown, "is not mounted") {
		t.Errorf("explain does not show the cause:\n%s", shown)
	}
	time.Sleep(2 * time.Minute) // the length of the outage
	f.must(os.Remove(filepath.Join(mountPoint, storage.UnmountedMarker)))
	f.must(os.Remove(mountPoint)) // it fails if anything was written in place of the storage
	f.must(os.Rename(mountPoint+".away", mountPoint))

	log := run(`await 'order b'; await 'clusterctl logs $(cat id) | grep "SENT .*b.* END"'
		clusterctl logs $(cat id) | grep ^SENT | tail -1`)
	if got := strings.TrimSpace(log); got != "SENT a b END" {
		t.Errorf("the stream reports %q, want each order once", got)
	}
}
