package workerdata

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// ChooseID returns the worker's id: the configured one, or the one in its data directory, or a new
// one by Spark's pattern (spark.worker.idPattern), which is then saved there.
func (d *Dir) ChooseID(given string, spark *config.Worker, port int) (string, error) {
	if d.deps.Path == "" && given != "" {
		return checkID(given)
	}
	path := filepath.Join(d.deps.Path, "worker-id")
	if d.deps.Path != "" {
		kept, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("read the worker's id: %w", err)
		}
		if id := strings.TrimSpace(string(kept)); id != "" {
			if given != "" && given != id {
				return "", fmt.Errorf("data directory %s belongs to worker %s, not to %s: use the right --id or "+
					"another --data-dir", d.deps.Path, id, given)
			}
			return checkID(id)
		}
	}
	id, err := config.FormatID(spark.IDPattern, time.Now().Format("20060102150405"), spark.Host, port)
	if err != nil {
		return "", err
	}
	if id, err = checkID(cmp.Or(given, id)); err != nil || d.deps.Path == "" {
		return id, err
	}
	if err := atomicfile.Write(path, []byte(id+"\n"), 0o644); err != nil {
		return "", fmt.Errorf("save the worker's id: %w", err)
	}
	return id, nil
}

var errID = errors.New("invalid worker id: use letters, digits, dots, dashes and colons, at most 200 of them")

func checkID(id string) (string, error) {
	bad := func(r rune) bool { return r <= ' ' || r == '/' || r == 0x7f }
	if id == "" || len(id) > 200 || strings.ContainsFunc(id, bad) {
		return "", fmt.Errorf("%q: %w", id, errID)
	}
	return id, nil
}
