package diskfault

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

func TestMain(m *testing.M) {
	ServeIfAsked()
	os.Exit(m.Run())
}

func mountDisk(t *testing.T) *Disk {
	t.Helper()
	dir := t.TempDir()
	d, err := Mount(Config{Backing: filepath.Join(dir, "backing"), Point: filepath.Join(dir, "disk")})
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

func (d *Disk) at(name string) string { return filepath.Join(d.Point, name) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string, sync bool) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	must(t, err)
	_, err = f.WriteString(text)
	must(t, err)
	if sync {
		must(t, f.Sync())
	}
	must(t, f.Close())
}

func syncDir(t *testing.T, path string) {
	t.Helper()
	f, err := os.Open(path)
	must(t, err)
	must(t, f.Sync())
	must(t, f.Close())
}

func holds(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil || string(got) != want {
		t.Errorf("%s holds %q, %v; want %q", path, got, err, want)
	}
}

func lacks(t *testing.T, path string) {
	t.Helper()
	if _, err := os.Lstat(path); !os.IsNotExist(err) {
		t.Errorf("%s is still there: %v", path, err)
	}
}

func losePower(t *testing.T, d *Disk, seed uint64) {
	t.Helper()
	_, err := d.PowerLoss(seed)
	must(t, err)
}

func TestPassesThrough(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	must(t, os.Mkdir(d.at("dir"), 0o700))
	write(t, d.at("dir/a"), "hello", false)
	must(t, os.Rename(d.at("dir/a"), d.at("b")))
	must(t, os.Truncate(d.at("b"), 4))
	holds(t, d.at("b"), "hell")
	holds(t, filepath.Join(d.Backing, "b"), "hell")
	must(t, os.Remove(d.at("dir")))
	entries, err := os.ReadDir(d.Point)
	if err != nil || len(entries) != 1 {
		t.Errorf("%v, %v", entries, err)
	}
}

func TestPowerLoss(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	write(t, d.at("kept"), "synced", true)
	write(t, d.at("gone"), "never synced", false)
	write(t, d.at("removed"), "comes back", true)
	write(t, d.at("moved"), "moves back", true)
	syncDir(t, d.Point)
	f, err := os.OpenFile(d.at("kept"), os.O_RDWR, 0)
	must(t, err)
	_, err = f.WriteAt([]byte("SYNCED and longer"), 0)
	must(t, err)
	must(t, f.Close())
	write(t, d.at("gone"), "never synced", false)
	must(t, os.Remove(d.at("removed")))
	must(t, os.Rename(d.at("moved"), d.at("elsewhere")))
	write(t, d.at("new"), "new", true) // synced, but not its directory
	holds(t, d.at("kept"), "SYNCED and longer")
	lost, err := d.PowerLoss(0)
	if err != nil || lost == 0 {
		t.Fatalf("lost %d, %v", lost, err)
	}
	holds(t, d.at("kept"), "synced")
	holds(t, d.at("removed"), "comes back")
	holds(t, d.at("moved"), "moves back")
	lacks(t, d.at("new"))
	lacks(t, d.at("elsewhere"))
	// gone was created before the directory was synced, so it exists, and is empty.
	holds(t, d.at("gone"), "")
	if lost, err := d.PowerLoss(0); err != nil || lost != 0 {
		t.Errorf("a second loss took %d, %v", lost, err)
	}
}

func TestPowerLossFollowsRenamedFiles(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	write(t, d.at("staged"), "never synced", false)
	write(t, d.at("dated"), "synced", true)
	must(t, errors.Join(os.Rename(d.at("staged"), d.at("final")), os.Chmod(d.at("dated"), 0o755),
		os.Chtimes(d.at("dated"), time.Time{}, time.Unix(1, 0))))
	syncDir(t, d.Point)
	losePower(t, d, 0)
	holds(t, d.at("final"), "")
	info, err := os.Stat(d.at("dated"))
	must(t, err)
	if info.Mode() != 0o600 || info.ModTime().Unix() == 1 {
		t.Errorf("mode and time = %v, %v; want those of the sync", info.Mode(), info.ModTime())
	}
}

func TestPowerLossForgetsNames(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	makeDir := func(name string) {
		must(t, os.Mkdir(d.at(name), 0o700))
		write(t, d.at(name+"/f"), name, true)
		syncDir(t, d.at(name))
	}
	for _, name := range []string{"removed", "moved", "left", "target"} {
		makeDir(name)
	}
	syncDir(t, d.Point)
	makeDir("new") // everything is synced but its own name
	must(t, errors.Join(os.RemoveAll(d.at("removed")), os.Rename(d.at("moved"), d.at("new/moved")),
		os.Rename(d.at("left"), d.at("target/left")), os.Symlink("x", d.at("symlink")),
		os.Link(d.at("target/f"), d.at("link"))))
	syncDir(t, d.at("target"))
	losePower(t, d, 0)
	for _, name := range []string{"new", "left", "symlink", "link"} {
		lacks(t, d.at(name))
	}
	holds(t, d.at("removed/f"), "removed")
	holds(t, d.at("moved/f"), "moved")
	holds(t, d.at("target/left/f"), "left")
}

func TestPowerLossReordersNames(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	write(t, d.at("earlier"), "earlier", true)
	write(t, d.at("staged"), "later", true)
	must(t, os.Rename(d.at("staged"), d.at("later")))
	losePower(t, d, 1)
	lacks(t, d.at("earlier"))
	lacks(t, d.at("staged"))
	holds(t, d.at("later"), "later")
}

func TestErrorFromALaterSync(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	must(t, d.Set(Faults{Err: syscall.EIO, ErrFromSync: 2}))
	write(t, d.at("f"), "first sync", true)
	f, err := os.Create(d.at("g"))
	must(t, err)
	defer f.Close()
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("second sync = %v, want EIO", err)
	}
	if _, err := f.WriteString("x"); !errors.Is(err, syscall.EIO) {
		t.Errorf("write after it = %v, want EIO", err)
	}
}

// With a seed every sector that was not synced has its old or its new data, and both occur.
func TestPowerLossTearsWrites(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	const sectors = 64
	write(t, d.at("f"), string(bytes.Repeat([]byte{'a'}, sectors*sector)), true)
	f, err := os.OpenFile(d.at("f"), os.O_RDWR, 0)
	must(t, err)
	_, err = f.WriteAt(bytes.Repeat([]byte{'b'}, sectors*sector), 0)
	must(t, err)
	must(t, f.Close())
	_, err = d.PowerLoss(7)
	must(t, err)
	data, err := os.ReadFile(d.at("f"))
	must(t, err)
	kinds := map[string]int{}
	for s := range slices.Chunk(data, sector) {
		kinds[string(bytes.Trim(s, "\x00"))[:1]]++
		if !bytes.Equal(s, bytes.Repeat(s[:1], sector)) {
			t.Fatal("half a sector was kept")
		}
	}
	if kinds["a"] == 0 || kinds["b"] == 0 || kinds["a"]+kinds["b"] != sectors {
		t.Errorf("sectors kept: %v", kinds)
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	write(t, d.at("f"), "before", true)
	for _, c := range []struct {
		faults Faults
		want   syscall.Errno
	}{{Faults{Err: syscall.EIO}, syscall.EIO}, {Faults{Full: true}, syscall.ENOSPC}} {
		must(t, d.Set(c.faults))
		f, err := os.OpenFile(d.at("f"), os.O_RDWR, 0)
		must(t, err)
		if _, err := f.WriteAt([]byte("x"), 0); !errors.Is(err, c.want) {
			t.Errorf("%v: write: %v", c.want, err)
		}
		if err := f.Sync(); c.want == syscall.EIO && !errors.Is(err, c.want) || c.want != syscall.EIO && err != nil {
			t.Errorf("%v: sync: %v", c.want, err)
		}
		must(t, f.Close())
		holds(t, d.at("f"), "before")
		var st syscall.Statfs_t
		must(t, syscall.Statfs(d.Point, &st))
		if (st.Bavail == 0) != c.faults.Full {
			t.Errorf("%v: %d blocks are free", c.want, st.Bavail)
		}
	}
	must(t, d.Clear())
	write(t, d.at("f"), "after", true)
	holds(t, d.at("f"), "after")
}

func TestHangAndRelease(t *testing.T) {
	t.Parallel()
	for _, hang := range []Hang{HangSyncs, HangWrites} {
		t.Run(string(hang), func(t *testing.T) {
			t.Parallel()
			d := mountDisk(t)
			write(t, d.at("f"), "before", true)
			write(t, d.at("other"), "other", true)
			f, err := os.OpenFile(d.at("f"), os.O_RDWR, 0)
			must(t, err)
			must(t, d.Set(Faults{Hang: hang}))
			done := make(chan error, 1)
			go func() {
				_, err := f.WriteAt([]byte("BEFORE"), 0)
				done <- errors.Join(err, f.Sync())
			}()
			must(t, d.WaitHeld())
			holds(t, d.at("other"), "other") // reads go on
			if hang == HangSyncs {
				holds(t, d.at("f"), "BEFORE")
			}
			select {
			case err := <-done:
				t.Fatalf("it did not hang: %v", err)
			default:
			}
			must(t, d.Clear())
			must(t, <-done)
			must(t, f.Close())
			holds(t, d.at("f"), "BEFORE")
		})
	}
}

// A process that hangs on its own disk can be killed.
func TestTheKilledAreReleased(t *testing.T) {
	t.Parallel()
	if os.Getenv("DISKFAULT_HANG") != "" {
		d, err := Mount(Config{Backing: os.Getenv("DISKFAULT_HANG") + "/backing",
			Point: os.Getenv("DISKFAULT_HANG") + "/disk"})
		must(t, err)
		must(t, d.Set(Faults{Hang: HangAll}))
		go func() { _ = os.Mkdir(d.at("dir"), 0o700) }()
		must(t, d.WaitHeld())
		fmt.Println("hanging")
		select {}
	}
	if err := Available(); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run", "^TestTheKilledAreReleased$")
	cmd.Env = append(os.Environ(), "DISKFAULT_HANG="+dir)
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "hanging\n" {
		t.Fatalf("%q, %v", line, err)
	}
	must(t, cmd.Process.Kill())
	_ = cmd.Wait() // killed
	for mounted := true; mounted; {
		table, err := os.ReadFile("/proc/self/mounts")
		must(t, err)
		mounted = bytes.Contains(table, []byte(dir))
	}
}

// Close ends operations that hang.
func TestCloseReleases(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	must(t, d.Set(Faults{Hang: HangAll}))
	done := make(chan error, 1)
	go func() { done <- os.Mkdir(d.at("dir"), 0o700) }()
	must(t, d.WaitHeld())
	began := time.Now()
	d.Close()
	<-done
	t.Logf("released and unmounted in %v", time.Since(began))
	if entries, err := os.ReadDir(d.Point); err != nil || len(entries) != 0 {
		t.Errorf("still mounted: %v, %v", entries, err)
	}
}

// bbolt writes by pwrite and reads by mmap: both see the same bytes, also when the file grows and
// after a power loss.
func TestMappedReadsSeeWrites(t *testing.T) {
	t.Parallel()
	d := mountDisk(t)
	open := func() *bbolt.DB {
		db, err := bbolt.Open(d.at("db"), 0o600, &bbolt.Options{Timeout: time.Second, NoFreelistSync: true,
			FreelistType: bbolt.FreelistMapType})
		must(t, err)
		return db
	}
	bucket, n := []byte("b"), 0
	put := func(db *bbolt.DB) error {
		n++
		return db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists(bucket)
			if err != nil {
				return err
			}
			return b.Put(fmt.Appendf(nil, "%04d", n), bytes.Repeat(fmt.Appendf(nil, "%04d", n), 5000))
		})
	}
	check := func(db *bbolt.DB, want int) {
		t.Helper()
		must(t, db.View(func(tx *bbolt.Tx) error {
			for err := range tx.Check() {
				t.Error(err)
			}
			for i := 1; i <= want; i++ {
				if v := tx.Bucket(bucket).Get(fmt.Appendf(nil, "%04d", i)); !bytes.Equal(v,
					bytes.Repeat(fmt.Appendf(nil, "%04d", i), 5000)) {
					t.Fatalf("value %d of %d has %d bytes", i, want, len(v))
				}
			}
			return nil
		}))
	}
	db := open()
	syncDir(t, d.Point) // bbolt does not sync the name of its file
	for range 60 {      // some megabytes
		must(t, put(db))
	}
	check(db, n)
	for seed := range uint64(4) {
		// A commit that fails at its sync leaves writes that were not synced.
		must(t, d.Set(Faults{}))
		must(t, put(db))
		must(t, db.Close())
		if _, err := d.PowerLoss(seed); err != nil {
			t.Fatal(err)
		}
		db = open()
		check(db, n)
	}
	must(t, db.Close())
}
