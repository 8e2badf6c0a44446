package filestore

import "github.com/firesteel/firesteel/internal/config"

// charges are the sums of what stored files count towards the limits, in bytes. While they are within the limits,
// nothing has to be evicted, so that storing a file need not examine the others.
type charges struct {
	uploads, eventLogs int64
	byUploader         map[string]int64
}

// add changes the sums to which a file belongs.
func (c *charges) add(r fileRecord, bytes int64) {
	if kindOf(r.Folder) == eventLog {
		c.eventLogs += bytes
		return
	}
	c.uploads += bytes
	c.byUploader[r.Owner] += bytes
	if c.byUploader[r.Owner] == 0 {
		delete(c.byUploader, r.Owner)
	}
}

// exceed reports whether any sum is above its limit.
func (c *charges) exceed(limits config.Files) bool {
	for _, bytes := range c.byUploader {
		if bytes > limits.UploadQuota {
			return true
		}
	}
	return c.uploads > limits.UploadBytes || c.eventLogs > limits.EventLogBytes
}

// exceeds reports whether files may have to be evicted.
func (x *fileIndex) exceeds(limits config.Files) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.charged.exceed(limits)
}
