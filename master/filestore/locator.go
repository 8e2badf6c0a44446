package filestore

import (
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// locator finds the records of uploads that work needs, on any master. Unlike findFile, it does not
// rely on a majority, which may have been replaced since the upload, nor on space for the record.
type locator struct {
	own *fileIndex
	// others returns the records of the other masters, and the masters that have not responded.
	others func() (map[fileKey]fileRecord, []string)
}

// newLocator returns a locator that asks the other masters at most once.
func (s *Server) newLocator(ctx context.Context) *locator {
	return &locator{own: s.files, others: sync.OnceValues(func() (map[fileKey]fileRecord, []string) {
		return s.recordsOfOthers(ctx)
	})}
}

// find returns the record of an upload. The error is NotFound only if every master has responded.
func (l *locator) find(key fileKey) (fileRecord, error) {
	if r, ok := l.own.find(key); ok {
		return r, nil
	}
	records, silent := l.others()
	if r, ok := records[key]; ok {
		return r, nil
	}
	if len(silent) > 0 {
		return fileRecord{}, status.Errorf(codes.Unavailable, "file %.256s unavailable: it may be on %s, which does "+
			"not respond", key.name, strings.Join(silent, " or "))
	}
	return fileRecord{}, status.Errorf(codes.NotFound, "file %.256s not found on the masters", key.name)
}

func (s *Server) recordsOfOthers(ctx context.Context) (newest map[fileKey]fileRecord, silent []string) {
	others := s.deps.OtherMasters()
	lists, errs := make([][]fileRecord, len(others)), make([]error, len(others))
	var asking sync.WaitGroup
	for i, id := range others {
		asking.Go(func() { lists[i], _, errs[i] = s.recordsOf(ctx, id, "") })
	}
	asking.Wait()
	newest = map[fileKey]fileRecord{}
	for i, id := range others {
		if errs[i] != nil {
			silent = append(silent, id)
		}
		for _, r := range lists[i] {
			keepNewest(newest, r)
		}
	}
	return newest, silent
}
