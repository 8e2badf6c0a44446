package filestore

import (
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestConcurrentUploadsAreLimitedPerUser(t *testing.T) {
	t.Parallel()
	x := openFileIndex(store{dir: t.TempDir()})
	p := retentionPolicy{limits: config.Files{UploadQuota: config.GiB, UploadBytes: config.GiB}}
	uploadOf := func(owner string, n int) (r fileRecord) {
		r.Owner, r.Folder = owner, owner+strconv.Itoa(n)
		return r
	}
	for n := range maxArriving {
		if err := x.reserve(uploadOf("ana", n), p); err != nil {
			t.Fatal(err)
		}
	}
	next := uploadOf("ana", maxArriving)
	if err := x.reserve(next, p); err == nil || !strings.Contains(err.Error(), "too many concurrent uploads") {
		t.Errorf("an upload over the limit: %v", err)
	}
	if err := x.reserve(uploadOf("ben", 0), p); err != nil {
		t.Errorf("another user: %v", err)
	}
	x.release(uploadOf("ana", 0))
	if err := x.reserve(next, p); err != nil {
		t.Errorf("after an upload has finished: %v", err)
	}
}
