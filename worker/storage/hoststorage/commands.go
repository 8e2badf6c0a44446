package hoststorage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/storage/storagedir"
	"google.golang.org/grpc/codes"
)

const (
	// storageBudget is the time for which one measurement, removal or series of test writes works.
	storageBudget = 3 * time.Second
	// storageTimeout is when such a call counts as hung. With examineTimeout, it is below machine.Timeout.
	storageTimeout = storageBudget + storagedir.Overrun
	// maxStorageCommands bounds the listings and removals at the same time.
	maxStorageCommands = 4
	// maxChunks bounds the reads and writes. The leader has a lower limit, but forgets canceled requests.
	maxChunks = 32
)

// Handle accesses a user's files in the background. Only a write needs disk space.
func (s *Storage) Handle(c *clusterpb.StorageCommand) {
	respond := func(reply *clusterpb.StorageReply, err error) {
		if err != nil {
			reply = &clusterpb.StorageReply{Code: uint32(storageCode(err)), Error: validtext.Of(err.Error())}
		}
		reply.Id = c.GetId()
		s.deps.Send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Storage{Storage: reply}})
	}
	running, limit := &s.commands, int32(maxStorageCommands)
	if isChunk(c) {
		running, limit = &s.chunks, maxChunks
	}
	if running.Add(1) > limit {
		running.Add(-1)
		respond(nil, errors.New("too many storage requests: try again"))
		return
	}
	s.deps.Go(func(ctx context.Context) {
		defer running.Add(-1)
		dir, deadline := s.Dir(), time.Now().Add(storageBudget)
		respond(mountcall.Get(ctx, dir, storageTimeout, func() (*clusterpb.StorageReply, error) {
			return s.accessStorage(dir, c, deadline)
		}))
	})
}

func isChunk(c *clusterpb.StorageCommand) bool { return c.GetRead() != nil || c.GetWrite() != nil }

// measuresAll reports whether a command is an operator's request for the sizes of all users' directories.
func measuresAll(c *clusterpb.StorageCommand) bool {
	isMeasurement := !c.GetRemove() && !isChunk(c)
	return isMeasurement && c.GetRequest().GetAllUsers() && c.GetRequest().GetPath() == ""
}

func storageCode(err error) codes.Code {
	switch {
	case errors.Is(err, storage.ErrMissing):
	case errors.Is(err, storagedir.ErrInvalidPath):
		return codes.InvalidArgument
	case errors.Is(err, fs.ErrNotExist):
		return codes.NotFound
	}
	return codes.FailedPrecondition
}

func (s *Storage) accessStorage(dir string, c *clusterpb.StorageCommand, deadline time.Time) (
	*clusterpb.StorageReply, error) {
	user, request := c.GetUser(), c.GetRequest()
	if s.deps.Spark.StorageDir != "" {
		if err := storage.Check(dir); err != nil {
			return nil, err
		}
	} else if c.GetSharedOnly() {
		return nil, errors.New(storage.NotShared + ": each host has its own directory; choose one with --worker")
	} else if _, err := os.Stat(dir); err != nil && request.GetPath() == "" && !c.GetRemove() && !isChunk(c) {
		// Nothing was saved.
		return &clusterpb.StorageReply{Listing: &clusterpb.StorageUsage{Dir: validtext.Of(dir)}}, nil
	}
	runAs, err := s.deps.Accounts.ForUser(user.GetName(), user.GetNumber())
	if err != nil {
		return nil, err
	}
	if user.GetNumber() != 0 {
		own := filepath.Join(dir, c.GetUserDir())
		if err := storagedir.HandOver(own, runAs, user.GetOnSharedAccount()); err != nil {
			return nil, err
		}
	}
	if w := c.GetWrite(); w != nil && w.GetOffset() == 0 {
		if dir, err = s.prepareUpload(); err != nil {
			return nil, err
		}
	}
	sharesAccount := user.GetNumber() != 0 && s.deps.Accounts.SharedAccount() != ""
	var joinErr error
	// Only a launch knows whether local storage may have the directories of groups.
	if _, err := os.Stat(filepath.Join(dir, storage.Groups)); err == nil || s.deps.Spark.StorageDir != "" {
		runAs, joinErr = storagedir.Join(s.deps.Accounts, runAs, dir, user.GetGroups())
	}
	reply := &clusterpb.StorageReply{}
	if measuresAll(c) {
		reply.Listing, err = storagedir.Measure(dir, deadline)
		return reply, err
	}
	err = runAs.DoAsTask(func() error {
		if isChunk(c) {
			reply, err = accessFile(dir, c, deadline)
			return err
		}
		if request.GetPath() == "" && !c.GetRemove() {
			reply.Listing, err = listOwn(dir, c, deadline)
			return err
		}
		path, err := storagedir.Relative(dir, request.GetPath())
		// Without an account of the user's own, the permissions would let a listing show the files of others.
		ownOnly := c.GetRemove() || sharesAccount
		if err == nil && ownOnly && !isOwn(path, c) {
			err = notOwn(path)
		}
		if err == nil && c.GetRemove() {
			reply.Removed, err = storagedir.Remove(dir, path, request.GetRecursive(), deadline)
		} else if err == nil {
			reply.Listing, err = storagedir.List(dir, []string{path}, true, deadline)
		}
		return err
	})
	if r := reply.GetRemoved(); r != nil {
		s.deps.Log.Info("storage files removed", "user", user.GetName(), "path", r.GetPath(), "files", r.GetFiles(),
			"bytes", r.GetBytes())
	}
	if err == nil && c.GetWrite().GetLast() {
		s.deps.Log.Info("storage file written", "user", user.GetName(), "path", reply.GetFile().GetPath(),
			"bytes", reply.GetFile().GetSize())
	}
	if user.GetNumber() != 0 && errors.Is(err, fs.ErrPermission) {
		err = storagedir.ExplainForeign(filepath.Join(dir, c.GetUserDir()), runAs, err)
	}
	if joinErr != nil && errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w; %w", err, joinErr)
	}
	return reply, err
}

// listOwn measures the directories of a user and of their groups; without authentication, those of all users.
func listOwn(dir string, c *clusterpb.StorageCommand, deadline time.Time) (*clusterpb.StorageUsage, error) {
	if c.GetUserDir() == "" {
		return storagedir.Measure(dir, deadline)
	}
	return storagedir.List(dir, ownDirs(c), false, deadline)
}

// isOwn reports whether a path is one of ownDirs, or below it. File permissions do not suffice, since some workers
// run all users with one account.
func isOwn(path string, c *clusterpb.StorageCommand) bool {
	return c.GetUserDir() == "" || slices.ContainsFunc(ownDirs(c), func(own string) bool {
		return strings.HasPrefix(path+"/", own+"/")
	})
}

// ownDirs returns the directories of a user and of their groups, relative to the storage directory.
func ownDirs(c *clusterpb.StorageCommand) []string {
	paths := []string{c.GetUserDir()}
	for _, group := range c.GetUser().GetGroups() {
		paths = append(paths, storage.GroupDir(group))
	}
	return paths
}
