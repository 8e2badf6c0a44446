package authority

import (
	"crypto/tls"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestBundleLayout(t *testing.T) {
	dir := t.TempDir()
	var b Bundle
	layouttest.RoundTrip(t, filepath.Join(dir, "cluster.json"), layouttest.Read(t, "testdata/cluster.json"),
		func() (err error) { b, err = loadBundle(dir); return err },
		func() error { return saveBundle(dir, b) })
}

func TestMachineFileLayout(t *testing.T) {
	dir := t.TempDir()
	if err := testMachine(t, testAuthority(t), Worker, "w1").Store(dir); err != nil {
		t.Fatal(err)
	}
	text := layouttest.Read(t, filepath.Join(dir, "machine.pem"))
	blocks := regexp.MustCompile(`BEGIN [A-Z ]+`).FindAllString(text, -1)
	if !slices.Equal(blocks, []string{"BEGIN CERTIFICATE", "BEGIN EC PRIVATE KEY"}) {
		t.Errorf("the file has the blocks %q", blocks)
	}
	if _, err := tls.X509KeyPair([]byte(text), []byte(text)); err != nil {
		t.Error(err)
	}
}
