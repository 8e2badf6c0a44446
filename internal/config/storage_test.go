package config

import (
	"errors"
	"testing"
)

func TestStorageDir(t *testing.T) {
	t.Parallel()
	load := func(dir string) (Worker, error) {
		return LoadWorker(WorkerFlags{}, Env{"SPARK_WORKER_OPTS": "-Dspark.firesteel.storage.dir=" + dir})
	}
	for dir, want := range map[string]string{"": "", "/mnt/nfs/spark/": "/mnt/nfs/spark"} {
		if w, err := load(dir); err != nil || w.StorageDir != want {
			t.Errorf("%q: got %q, %v", dir, w.StorageDir, err)
		}
	}
	for _, dir := range []string{"data", "s3a://bucket/spark", "file:/mnt/spark", "/mnt/a:b", "/mnt/[a]"} {
		if _, err := load(dir); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: got %v", dir, err)
		}
	}
}
