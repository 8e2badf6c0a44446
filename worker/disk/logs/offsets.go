package logs

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// startAttribute is the extended attribute that has the offset of a file's first byte in its log, in
// decimal. It follows the file through a rename, so offsets stay valid whoever deletes other files.
const startAttribute = "user.firesteel.log.start"

// readStart returns the startAttribute of a file. The error is unix.ENODATA if the file has none.
func readStart(f *os.File) (int64, error) {
	var text [20]byte
	n, err := unix.Fgetxattr(int(f.Fd()), startAttribute, text[:])
	if err != nil {
		return 0, err
	}
	const bits = 62 // the process can change the attribute, and sums must not overflow
	start, err := strconv.ParseUint(string(text[:n]), 10, bits)
	return int64(start), err
}

func writeStart(f *os.File, start int64) error {
	text := strconv.AppendInt(nil, start, 10)
	return os.NewSyscallError("fsetxattr", unix.Fsetxattr(int(f.Fd()), startAttribute, text, 0))
}

// placed sets the offsets of files that are sorted by name, and returns them in the order of their
// text. A file without a startAttribute continues its predecessor, as all files do in Spark.
func (s fileSet) placed() fileSet {
	for i := range s {
		start, err := readStart(s[i].f)
		if err != nil {
			start = s[:i].end()
		}
		s[i].start = start
	}
	// Names have the local time, which can go back.
	slices.SortStableFunc(s, func(a, b file) int { return cmp.Compare(a.start, b.start) })

	// The current file was opened first. If it has been rolled since, the rest repeats or follows it.
	if i := slices.IndexFunc(s, func(lf file) bool { return lf.isCurrent }); i >= 0 {
		current := s[i]
		s = append(slices.DeleteFunc(s, func(lf file) bool {
			isLater := !lf.isCurrent && lf.start >= current.start
			if isLater {
				lf.f.Close()
			}
			return isLater || lf.isCurrent
		}), current)
	}
	return s
}

// end returns the offset after the last byte.
func (s fileSet) end() int64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1].end()
}

// lastGap returns the offset from which no text is missing.
func (s fileSet) lastGap() (offset int64) {
	for i, lf := range s {
		if lf.start > s[:i].end() {
			offset = lf.start
		}
	}
	return offset
}

// next returns the offset of the first byte that exists at or after an offset, or else the end.
func (s fileSet) next(offset int64) int64 {
	for _, lf := range s {
		if lf.size > 0 && offset < lf.end() {
			return max(offset, lf.start)
		}
	}
	return s.end()
}

// fixOffsets gives a startAttribute to the files of a log that has none yet, because it has never been
// rolled or an earlier version wrote it. It returns the offset after the last byte of current.
func fixOffsets(path string, current *os.File) (end int64, err error) {
	start, err := readStart(current)
	if errors.Is(err, unix.ENODATA) {
		start, err = writeAllStarts(path)
	}
	if err != nil {
		return 0, err
	}
	info, err := current.Stat()
	if err != nil {
		return 0, err
	}
	return start + info.Size(), nil
}

// writeAllStarts returns the offset of the log's last file.
func writeAllStarts(path string) (start int64, err error) {
	root, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return 0, err
	}
	defer root.Close()
	files, err := Dir{Root: root}.open(".", filepath.Base(path))
	if err != nil {
		return 0, err
	}
	defer files.close()
	for _, lf := range files {
		if err := writeStart(lf.f, lf.start); err != nil {
			return 0, err
		}
		start = lf.start
	}
	return start, nil
}
