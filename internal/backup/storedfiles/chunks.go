package storedfiles

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ChunkSize is the size of all chunks of an upload but the last, in bytes.
const ChunkSize = 1 << 20

// ChunkFile returns the name of a chunk's file in its directory.
func ChunkFile(n *clusterpb.ChunkName) string {
	return fmt.Sprintf("%d-%x-%d", n.GetFile(), n.GetWriter(), n.GetNumber())
}

// WithChecksum returns the content of a chunk's file.
func WithChecksum(data []byte) []byte {
	return binary.BigEndian.AppendUint32(slices.Clip(data), crc32.ChecksumIEEE(data))
}

// ChunkData returns the data in a chunk's file, and reports whether its checksum is correct.
func ChunkData(file []byte) (data []byte, ok bool) {
	end := len(file) - crc32.Size
	if end < 0 || crc32.ChecksumIEEE(file[:end]) != binary.BigEndian.Uint32(file[end:]) {
		return nil, false
	}
	return file[:end], true
}

// UploadChunks returns the chunks of an upload of a size in bytes, in order.
func UploadChunks(size int64) []*clusterpb.ChunkName {
	return appendChunks(nil, clusterpb.JobFile_JOB_FILE_REQUEST, 0, uint32((size+ChunkSize-1)/ChunkSize))
}

// JobChunks returns the chunks of the request and the journal of a detached job.
func JobChunks(job *fsm.DetachedJob) []*clusterpb.ChunkName {
	chunks := appendChunks(nil, clusterpb.JobFile_JOB_FILE_REQUEST, 0, job.RequestChunks)
	for _, part := range job.Journal {
		chunks = appendChunks(chunks, clusterpb.JobFile_JOB_FILE_ENTRIES, part.Writer, part.Entries)
		chunks = appendChunks(chunks, clusterpb.JobFile_JOB_FILE_RESULTS, part.Writer, part.Results)
	}
	return chunks
}

func appendChunks(
	chunks []*clusterpb.ChunkName, file clusterpb.JobFile, writer uint64, count uint32,
) []*clusterpb.ChunkName {
	for number := range count {
		chunks = append(chunks, &clusterpb.ChunkName{File: file, Writer: writer, Number: number})
	}
	return chunks
}

// HoldingOf returns how much of a file is in a place that has the chunks for which has is true.
func HoldingOf(chunks []*clusterpb.ChunkName, has func(*clusterpb.ChunkName) bool) Holding {
	found := 0
	for _, chunk := range chunks {
		if has(chunk) {
			found++
		}
	}
	switch found {
	case len(chunks):
		return Complete
	case 0:
		return Absent
	}
	return Partial
}
