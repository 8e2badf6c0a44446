package membership

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"sync"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/trusted"
)

// Without a key the library decodes packets of any sender, and a few malformed bytes can end the
// process (see DESIGN.md). So gossip on loopback has a key, too: one for all processes of a user,
// in the user's home.

// localKey returns the key for gossip on loopback where none was given.
var localKey = sync.OnceValue(func() []byte {
	key, err := userKey()
	if err != nil {
		slog.Warn("loopback gossip key not stored, other processes not found without --gossip-key-file", "error", err)
		key = make([]byte, KeySize)
		_, _ = rand.Read(key) // never fails
	}
	return key
})

// userKey returns the key of this user.
func userKey() ([]byte, error) {
	// Not HOME: sudo may leave that of another user.
	u, err := user.Current()
	if err != nil {
		return nil, fmt.Errorf("find the home of this user: %w", err)
	}
	return loadOrCreateKey(filepath.Join(u.HomeDir, ".config"))
}

// loadOrCreateKey returns the key that is stored below dir. The first process creates it, and dir,
// whose parent must exist.
func loadOrCreateKey(dir string) ([]byte, error) {
	folder := filepath.Join(dir, "firesteel")
	path := filepath.Join(folder, "loopback-gossip.key")
	if err := trusted.Check(path); err != nil {
		return nil, fmt.Errorf("read the loopback gossip key: %w", err)
	}
	key, err := LoadKeyFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	for _, d := range []string{dir, folder} {
		if err := os.Mkdir(d, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("store the loopback gossip key: %w", err)
		}
	}
	f, err := os.CreateTemp(folder, ".new-*.key") // mode 0600
	if err != nil {
		return nil, fmt.Errorf("store the loopback gossip key: %w", err)
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(GenerateKey() + "\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return nil, fmt.Errorf("store the loopback gossip key: %w", err)
	}
	// A link creates the file with its contents, and fails if another process has created it first.
	if err := os.Link(f.Name(), path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("store the loopback gossip key: %w", err)
	}
	for _, name := range []string{path, folder, dir} {
		if err := atomicfile.SyncName(name); err != nil {
			return nil, fmt.Errorf("store the loopback gossip key: %w", err)
		}
	}
	return LoadKeyFile(path)
}
