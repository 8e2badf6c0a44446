package filestore

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// maxArriving is the number of uploads that a master receives from one user at a time. Each holds a chunk in
// memory.
const maxArriving = 32

// checkUploadSize rejects a file that cannot be stored even if no other is.
func checkUploadSize(limits config.Files, size int64) error {
	const tooLarge = "%s: the file has %s, more than the whole limit of %s; put it on HDFS or S3, or raise %s"
	switch {
	case limits.UploadBytes == 0 || limits.UploadQuota == 0:
		return status.Errorf(codes.FailedPrecondition, "uploads are disabled: %s or %s is 0", config.KeyUploadsMaxSize,
			config.KeyUploadsQuota)
	case size > limits.UploadQuota:
		return status.Errorf(codes.FailedPrecondition, tooLarge, "upload quota exceeded", units.Bytes(size),
			units.Bytes(limits.UploadQuota), config.KeyUploadsQuota)
	case size > limits.UploadBytes:
		return status.Errorf(codes.FailedPrecondition, tooLarge, "upload too large", units.Bytes(size),
			units.Bytes(limits.UploadBytes), config.KeyUploadsMaxSize)
	}
	return nil
}

// uploadUse is the space that other uploads take, when r is to be stored.
type uploadUse struct {
	r        fileRecord
	all, own int64
}

func (u *uploadUse) add(other fileRecord) {
	if u.all += other.charge(); other.Owner == u.r.Owner {
		u.own += other.charge()
	}
}

// check rejects the upload unless it fits beside the others.
func (u *uploadUse) check(limits config.Files) error {
	const full = "%s: the file has %s, and %s of %s are in use by drivers or were submitted in the last %d minutes; " +
		"retry later, or raise %s"
	minutes := uploadGrace / time.Minute
	switch err := checkUploadSize(limits, u.r.Size); {
	case err != nil:
		return err
	case u.r.charge() > limits.UploadQuota-u.own:
		return status.Errorf(codes.FailedPrecondition, full, "upload quota exceeded", units.Bytes(u.r.Size),
			units.Bytes(u.own), units.Bytes(limits.UploadQuota), minutes, config.KeyUploadsQuota)
	case u.r.charge() > limits.UploadBytes-u.all:
		return status.Errorf(codes.FailedPrecondition, full, "upload store is full", units.Bytes(u.r.Size),
			units.Bytes(u.all), units.Bytes(limits.UploadBytes), minutes, config.KeyUploadsMaxSize)
	}
	return nil
}

// checkBeside rejects an upload unless it fits beside the files that cannot be evicted, and the uses in others.
// The caller holds mu.
func (x *fileIndex) checkBeside(others uploadUse, p retentionPolicy) error {
	r := others.r
	withAll := uploadUse{r: r, all: others.all + x.charged.uploads, own: others.own + x.charged.byUploader[r.Owner]}
	if withAll.check(p.limits) == nil {
		return nil
	}
	for _, other := range x.records {
		if p.inUse(other) && other.key() != r.key() {
			others.add(other)
		}
	}
	return others.check(p.limits)
}

// reserve admits an upload if it fits beside those that cannot be evicted, and those that are arriving.
func (x *fileIndex) reserve(r fileRecord, p retentionPolicy) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	use, transfers := uploadUse{r: r}, 0
	for _, other := range x.arriving {
		if use.add(other); other.Owner == r.Owner {
			transfers++
		}
	}
	if err := x.checkBeside(use, p); err != nil {
		return err
	}
	if transfers >= maxArriving {
		return status.Errorf(codes.Unavailable, "too many concurrent uploads: the limit is %d per user", maxArriving)
	}
	x.arriving[r.Folder] = r
	return nil
}

func (x *fileIndex) release(r fileRecord) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.arriving, r.Folder)
}

// confirmUpload checks the limits again when the content of an upload has arrived, since other masters may
// have accepted uploads during the transfer.
func (s *Server) confirmUpload(ctx context.Context, r fileRecord) error {
	s.syncRecords(ctx, majority) // without a majority, storing the record fails
	p := s.policy(time.Now())
	s.files.mu.Lock()
	defer s.files.mu.Unlock()
	return s.files.checkBeside(uploadUse{r: r}, p)
}
