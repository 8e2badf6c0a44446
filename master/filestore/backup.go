package filestore

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
)

// CompleteBackup returns the attachments from this master's disk, followed by what they lack of the
// files that a state needs. That comes from the other masters, and needs no space on this disk. A
// file that no reachable master has is logged, because an incomplete backup is better than none.
func (s *Server) CompleteBackup(
	ctx context.Context, state *fsm.State, fromDisk snapfile.Attachments,
) snapfile.Attachments {
	return func(add snapfile.Visit) error {
		var contents backup.Contents
		var addErr error
		addIntact := func(name string, data []byte) error {
			if contents.Add(name, data) {
				addErr = add(name, data)
			}
			return addErr
		}
		if err := fromDisk(addIntact); err != nil {
			return err
		}
		locator := s.newLocator(ctx)
		s.syncWith(ctx, allMasters, s.syncJobsOf)
		for _, need := range s.needs(state) {
			if need.Displaced {
				name := backup.StoredName(need.JobFolder, recordName)
				if err := attachRecord(name, record{Driver: need.Completed}, &contents, addIntact); err != nil {
					return err
				}
			}
			if holding := contents.Holding(need); holding == storedfiles.Complete || holding == storedfiles.Removed {
				continue
			}
			err := s.attachRest(ctx, need, locator, &contents, addIntact)
			if fatal := cmp.Or(addErr, ctx.Err()); fatal != nil {
				return fatal
			}
			if mayBeRemoved := need.Completed != nil && isLost(err); err != nil && !mayBeRemoved {
				s.deps.Log.Warn("backup lacks a stored file", "file", storedfiles.Describe([]storedfiles.Need{need}),
					"error", err)
			}
		}
		return nil
	}
}

// attachRest adds the parts of a file that a backup does not have yet.
func (s *Server) attachRest(
	ctx context.Context, need storedfiles.Need, l *locator, contents *backup.Contents, add snapfile.Visit,
) error {
	folder, chunks, _ := s.locate(need)
	if need.Job == nil {
		r, err := l.find(uploadKey(need.Key))
		if err != nil {
			return err
		}
		if err := attachRecord(backup.StoredName(r.Folder, backup.FileRecord), r, contents, add); err != nil {
			return err
		}
		folder = r.Folder
		chunks = storedfiles.UploadChunks(r.Size)
	}
	for _, n := range chunks {
		name := backup.StoredName(folder, storedfiles.ChunkFile(n))
		if contents.Has(name) {
			continue
		}
		data, err := s.fetch(ctx, folder, n)
		if err == nil {
			err = add(name, storedfiles.WithChecksum(data))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// attachRecord adds the record of a job or of an upload, unless the backup has it.
func attachRecord(name string, record any, contents *backup.Contents, add snapfile.Visit) error {
	if contents.Has(name) {
		return nil
	}
	data, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return add(name, data)
}
