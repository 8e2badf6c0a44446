package telemetry

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// queueFile stores the queue shares of the samples, which do not fit the fixed records of historyFile.
// After the header it has one line of JSON for each sample. Lines are appended, and the file is
// rewritten without the expired ones once a day.
type queueFile struct {
	path string
	room int // lines that may be appended until the next rewrite
}

type queueLine struct {
	At     int64                   `json:"at"`
	Queues utilization.QueueShares `json:"queues"`
}

const queueHeader = "firesteel queue history 1\n"

var anyQueueHeader = regexp.MustCompile(`^firesteel queue history ([1-9][0-9]*)\n`)

// Queue shares are retained for every minute of the last day, and for every 15th minute before it.
const (
	detailedMinutes = int64(24 * time.Hour / time.Minute)
	coarseMinutes   = 15
)

// openQueueFile returns the file and its shares by minute. Lines that cannot be read, such as the last
// one after a power loss, are skipped.
func openQueueFile(path string) (*queueFile, map[int64]*utilization.QueueShares, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	if header := anyQueueHeader.FindSubmatch(text); header != nil && string(header[0]) != queueHeader {
		return nil, nil, fmt.Errorf("%w (version %s): upgrade this master to read it", errNewerHistory, header[1])
	}
	shares := map[int64]*utilization.QueueShares{}
	for line := range bytes.Lines(text) {
		var l queueLine
		if json.Unmarshal(line, &l) == nil {
			shares[minuteOf(l.At)] = &l.Queues
		}
	}
	return &queueFile{path: path}, shares, nil
}

// write stores the shares of the added samples, which are among all.
func (f *queueFile) write(added, all []utilization.Sample) error {
	lines := appendQueueLines(nil, added)
	if len(lines) == 0 {
		return nil
	}
	if f.room -= len(added); f.room >= 0 && appendTo(f.path, lines) == nil {
		return nil
	}
	f.room = 0
	if err := atomicfile.Write(f.path, appendQueueLines([]byte(queueHeader), all), 0o600); err != nil {
		return err
	}
	f.room = int(detailedMinutes)
	return nil
}

func appendQueueLines(text []byte, samples []utilization.Sample) []byte {
	for _, s := range samples {
		if s.Queues == nil {
			continue
		}
		if line, err := json.Marshal(queueLine{s.At, *s.Queues}); err == nil {
			text = append(append(text, line...), '\n')
		}
	}
	return text
}

func appendTo(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}
