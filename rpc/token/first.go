package token

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// firstFile has the records of a cluster's first tokens, which exist before the cluster does.
const firstFile = "first-tokens.json"

// WriteFirst writes the records of a cluster's first tokens, that of an administrator first, into a
// directory of a master. The first leader puts them into the state.
func WriteFirst(dir string, records ...fsm.Token) error {
	b, err := json.MarshalIndent(records, "", "  ")
	if err != nil {
		return fmt.Errorf("encode the first tokens: %w", err)
	}
	if err := atomicfile.Write(filepath.Join(dir, firstFile), append(b, '\n'), 0o600); err != nil {
		return fmt.Errorf("save the hashes of the first tokens: %w", err)
	}
	return nil
}

// ReadFirst returns what WriteFirst has written; nil if there is nothing.
func ReadFirst(dir string) (records []fsm.Token, err error) {
	path := filepath.Join(dir, firstFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &records)
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster's first tokens from %s: %w", path, err)
	}
	return records, nil
}

// RemoveFirst removes what WriteFirst has written, once it is in the state. If the file returned after a
// power failure, so would tokens that were revoked.
func RemoveFirst(dir string) error { return atomicfile.Remove(filepath.Join(dir, firstFile)) }
