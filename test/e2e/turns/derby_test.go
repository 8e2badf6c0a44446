//go:build realspark

package turns

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// catalog is a database, and the source of its clients, see testdata/Client.java.
type catalog struct {
	t    *testing.T
	path string
}

func newCatalog(t *testing.T) catalog { return catalog{t, filepath.Join(t.TempDir(), "metastore_db")} }

// client starts a client. The options are those of CatalogTurns.Limits, as in "-Didle=0".
func (c catalog) client(name string, release int, options ...string) *jvm {
	c.t.Helper()
	return start(c.t, name, release, "derby*.jar", nil,
		append(options, "-Dderby.system.home="+filepath.Dir(c.path), "firesteel.Client", c.path, name)...)
}

// check opens the database with Derby's own driver, which must find all committed keys.
func (c catalog) check(committed []string) {
	c.t.Helper()
	reader := c.client("plain", spark4)
	defer reader.kill()
	found := strings.Fields(reader.do("keys"))
	for _, key := range committed {
		if _, ok := slices.BinarySearch(found, key); !ok {
			c.t.Fatalf("committed key %s is missing among %d", key, len(found))
		}
	}
	c.t.Logf("%d committed keys found", len(committed))
}

func (c catalog) holder() string {
	record, _ := os.ReadFile(c.path + ".holder")
	name, _, _ := strings.Cut(string(record), "\t")
	return name
}

// Each round kills the holder at a random time after the start of its turn: in a recovery, a boot, a
// transaction or a shutdown.
func TestKilledHoldersLoseNothing(t *testing.T) {
	c, random := newCatalog(t), rand.New(rand.NewPCG(1, 1))
	writers, started := map[string]*jvm{}, 0
	add := func() {
		name := fmt.Sprintf("w%d-", started)
		writers[name] = c.client(name, spark4, "-Dturn=200")
		writers[name].send("write " + name)
		started++
	}
	add()
	writers["w0-"].awaitCommits(1)
	add()
	var committed []string
	for range 12 {
		add()
		previous, victim := c.holder(), ""
		await(t, "a turn begins", func() bool {
			victim = c.holder()
			return victim != previous && writers[victim] != nil
		})
		time.Sleep(time.Duration(random.IntN(1<<(6+random.IntN(6)))) * time.Millisecond) // the point of the kill
		writers[victim].kill()
		if failure := writers[victim].response(); failure != "" {
			t.Fatalf("%s has stopped writing: %q", victim, failure)
		}
		committed = append(committed, writers[victim].commits()...)
		delete(writers, victim)
	}
	for _, w := range writers {
		w.awaitCommits(1)
	}
	for _, w := range writers {
		w.do("ping")
		w.stop()
		committed = append(committed, w.commits()...)
	}
	c.check(committed)
}

func TestKillDuringCreation(t *testing.T) {
	for _, file := range []string{".new", ".new/dbex.lck", ".new/seg0/c10.dat", ".new/service.properties", ""} {
		t.Run("metastore_db"+file, func(t *testing.T) {
			c := newCatalog(t)
			creator := c.client("creator", spark4)
			creator.send("write a")
			await(t, "the file appears", func() bool { return exists(c.path+file) || exists(c.path) })
			creator.kill()
			next := c.client("next", spark4)
			next.do("insert b")
			keys := strings.Fields(next.do("keys"))
			for _, key := range append(creator.commits(), "b") {
				if !slices.Contains(keys, key) {
					t.Errorf("keys = %v, want %s among them", keys, key)
				}
			}
		})
	}
}

func TestIncompleteDatabaseOfPlainDerbyIsSetAside(t *testing.T) {
	c := newCatalog(t)
	creator := c.client("plain", spark4)
	creator.send("insert a")
	await(t, "the creation begins", func() bool { return exists(c.path + "/seg0/c10.dat") })
	creator.kill()
	next := c.client("next", spark4)
	next.do("insert b")
	next.expect("keys", "b")
	if aside, _ := filepath.Glob(c.path + ".incomplete-*"); len(aside) != 1 {
		t.Errorf("databases set aside = %v, want one", aside)
	}
}

func TestWaitFailsOnlyIfTheHolderIsPaused(t *testing.T) {
	c := newCatalog(t)
	holder, waiter := c.client("holder", spark4), c.client("waiter", spark4, "-Dsilence=4000", "-Dreport=8000")
	holder.do("begin a")
	waiter.send("insert b")
	waiter.awaitLog("Waiting for the catalog " + c.path + ", which is held by holder")
	holder.do("commit")
	waiter.result()

	holder.do("begin c")
	holder.signal(syscall.SIGSTOP)
	for range 2 {
		waiter.fails("insert d", "Catalog in use: "+c.path+" is held by holder, which has not responded")
	}
	holder.signal(syscall.SIGCONT)
	holder.do("commit")
	await(t, "the turn ends", func() bool { return c.holder() == "" })
	waiter.do("insert e")
	holder.expect("keys", "a b c e")
}

func TestPausedWaiterBlocksNobody(t *testing.T) {
	c := newCatalog(t)
	holder, paused := c.client("holder", spark4), c.client("paused", spark4, "-Dreport=500")
	holder.do("begin a")
	paused.send("insert b")
	paused.awaitLog("Waiting")
	paused.signal(syscall.SIGSTOP)
	holder.do("commit")
	c.client("third", spark4).do("insert c")
	paused.signal(syscall.SIGCONT)
	paused.result()
	holder.expect("keys", "a b c")
}

func TestBusyServersAllGetTurns(t *testing.T) {
	c := newCatalog(t)
	var writers []*jvm
	for _, name := range []string{"a", "b", "c", "d"} {
		writers = append(writers, c.client(name, spark4, "-Dturn=100"))
		writers[len(writers)-1].send("write " + name)
	}
	for _, w := range writers {
		w.awaitCommits(1)
	}
	turns, last := map[string]int{}, ""
	for range 16 {
		await(t, "a turn begins", func() bool {
			holder := c.holder()
			isNew := holder != "" && holder != last
			if isNew {
				last = holder
			}
			return isNew
		})
		turns[last]++
	}
	for _, w := range writers {
		if turns[w.name] < 2 { // a waiter that the host does not run for seconds loses its place
			t.Errorf("turns = %v, want about 4 each", turns)
		}
	}
}

// A server of 0.8.0 uses Derby's own driver, and keeps the database until it exits.
func TestBesideAServerThatTakesNoTurns(t *testing.T) {
	c := newCatalog(t)
	current := c.client("current", spark4, "-Didle=500", "-Dsilence=2000", "-Dreport=500")
	current.do("insert a")
	await(t, "the turn ends", func() bool { return c.holder() == "" })
	old := c.client("plain", spark4)
	old.do("insert b")
	const stranger = "held by a process that does not take turns, such as a server that Firesteel 0.8.0"
	current.fails("insert c", stranger)
	current.awaitLog(stranger)
	old.do("insert d")
	old.kill()
	current.expect("keys", "a b d")

	current.do("begin e")
	c.client("plain", spark4).fails("insert f", "Failed to start database")
	current.do("commit")
	current.expect("keys", "a b d e")
}

func TestFailedShutdownKeepsTheLock(t *testing.T) {
	c := newCatalog(t)
	holder, waiter := c.client("holder", spark4, "-Didle=500"), c.client("waiter", spark4, "-Dsilence=2000")
	holder.do("begin a")
	holder.do("rejectShutdown true")
	holder.do("commit")
	holder.awaitLog("not shut down, so this server keeps it")
	waiter.fails("insert b", "held by holder")
	holder.do("insert c")
	holder.do("rejectShutdown false")
	await(t, "the turn ends", func() bool { return c.holder() == "" })
	waiter.expect("keys", "a c")
}

// Deleting the lock files has the effect of an expired lease. scripts/vm/nfs lets a real one expire.
func TestHolderThatLostItsLockCannotWrite(t *testing.T) {
	c := newCatalog(t)
	lost := c.client("lost", spark4)
	lost.do("insert a")
	lost.do("begin b")
	lost.signal(syscall.SIGSTOP)
	scope.Must(t, os.Remove(c.path+".lock"))
	scope.Must(t, os.Remove(c.path+"/dbex.lck"))
	next := c.client("next", spark4, "-Didle=600000")
	next.do("insert c")
	lost.send("commit")
	lost.signal(syscall.SIGCONT)
	lost.awaitLog("Lock of the catalog lost")
	<-lost.exited
	next.do("insert d")
	next.kill()
	c.client("plain", spark4).expect("keys", "a c d")
}

func TestInterrupts(t *testing.T) {
	c := newCatalog(t)
	canceled, other := c.client("canceled", spark4, "-Dturn=200"), c.client("other", spark4, "-Dturn=200")
	other.do("begin a")
	canceled.expect("cancel b", "interrupted while waiting for the catalog "+c.path+", interrupted=true")
	other.do("commit")
	other.send("write other")
	if failures := canceled.do("interrupts 200"); failures == "0" {
		t.Error("no interrupt has ended a transaction")
	}
	other.awaitCommits(1)
	other.do("ping")
	canceled.do("insert c")
	other.stop()
	canceled.stop()
	c.check(slices.Concat(canceled.commits(), other.commits(), []string{"a", "c"}))
}

// The newer Derby must leave the database in the format of the older one, also after a recovery.
func TestDerbyOfSpark3AndSpark4(t *testing.T) {
	c := newCatalog(t)
	older, newer := c.client("older", spark3), c.client("newer", spark4)
	for _, key := range []string{"a", "b"} {
		older.do("insert " + key + "3")
		newer.do("insert " + key + "4")
	}
	newer.do("begin c4")
	newer.kill()
	older.expect("keys", "a3 a4 b3 b4")
	older.stop()
	c.client("plain", spark3).expect("keys", "a3 a4 b3 b4")
}

func TestThousandsOfTurnsLeakNothing(t *testing.T) {
	c := newCatalog(t)
	client := c.client("client", spark4, "-Didle=0", "-XX:SoftRefLRUPolicyMSPerMB=0")
	client.do("insert a")
	type usage struct{ heapKiB, threads, descriptors, diskKiB int64 }
	after := func(turns int) (u usage) {
		for range turns / 100 {
			_, err := fmt.Sscan(client.do("turns 100"), &u.heapKiB, &u.threads, &u.descriptors)
			scope.Must(t, err)
		}
		await(t, "the turn ends", func() bool { return c.holder() == "" })
		scope.Must(t, filepath.Walk(filepath.Dir(c.path), func(_ string, info fs.FileInfo, err error) error {
			if err == nil {
				u.diskKiB += info.Size() / 1024
			}
			return err
		}))
		return u
	}
	first := after(100)
	last := after(2000)
	t.Logf("after 100 turns: %+v; after 2100: %+v", first, last)
	// Derby keeps one or two log files of 1 MiB. A thread and a heartbeat's file may still be closing.
	if last.heapKiB > first.heapKiB+1024 || last.diskKiB > first.diskKiB+1500 || last.threads > first.threads+1 ||
		last.descriptors > first.descriptors+3 {
		t.Errorf("usage has grown from %+v to %+v", first, last)
	}
	if log := client.stderr(); len(log) > 0 || exists(filepath.Join(filepath.Dir(c.path), "derby.log")) {
		t.Errorf("the turns have written derby.log, or logged %q", log)
	}
}
