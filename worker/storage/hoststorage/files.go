package hoststorage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/storage/storagedir"
)

func notOwn(path string) error {
	return fmt.Errorf("%w %s: it is not in your directory, or in that of one of your groups",
		storagedir.ErrInvalidPath, path)
}

// accessFile carries out a read or a write with the caller's permissions.
func accessFile(dir string, c *clusterpb.StorageCommand, deadline time.Time) (*clusterpb.StorageReply, error) {
	own := ownDirs(c)
	if c.GetRequest().GetPath() == "" && c.GetUserDir() != "" {
		reply := &clusterpb.StorageReply{File: &clusterpb.StorageFile{Directory: true}}
		for _, path := range own {
			reply.Entries = append(reply.Entries, &clusterpb.StorageFile{Path: path, Directory: true})
		}
		return reply, nil
	}
	path, err := storagedir.Relative(dir, cmp.Or(c.GetRequest().GetPath(), storage.Users))
	switch {
	case err != nil:
		return nil, err
	case !isOwn(path, c):
		return nil, fmt.Errorf("%w; begin it with ~/ or groups/GROUP/", notOwn(path))
	case c.GetWrite() != nil:
		file, err := storagedir.Write(dir, path, c.GetWrite(), deadline)
		return &clusterpb.StorageReply{File: file}, err
	}
	reply, err := storagedir.Read(dir, path, c.GetRead())
	madeOnDemand := slices.Contains(own, path) || path == storage.Users || filepath.Dir(path) == storage.Users
	if errors.Is(err, fs.ErrNotExist) && madeOnDemand { // nothing has been saved yet
		return &clusterpb.StorageReply{File: &clusterpb.StorageFile{Path: path, Directory: true}}, nil
	}
	return reply, err
}

// prepareUpload creates what a launch would create for a user's first file, and returns the storage directory.
func (s *Storage) prepareUpload() (dir string, err error) {
	if dir = s.deps.Spark.StorageDir; dir == "" {
		if dir, err = s.OpenLocal(); err != nil {
			return "", err
		}
	}
	return dir, s.deps.Accounts.ExplainUnprepared(storage.Prepare(dir))
}
