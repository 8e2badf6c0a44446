package executor

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/task/internal/delivery"
	"github.com/firesteel/firesteel/task/taskpb"
)

// ErrorCodec passes errors of one kind from executors to the driver, so that errors.Is and
// errors.As recognise them there.
type ErrorCodec struct {
	// Encode reports whether err is, or wraps, an error of this kind, and encodes it.
	Encode func(err error) (data []byte, ok bool)
	// Decode returns the error; nil if the data is none.
	Decode func(data []byte) error
}

var errorCodecs struct {
	sync.RWMutex
	byName map[string]ErrorCodec
}

// RegisterError makes a kind of errors known under a name. It panics if the name is taken.
func RegisterError(name string, c ErrorCodec) {
	errorCodecs.Lock()
	defer errorCodecs.Unlock()
	if errorCodecs.byName == nil {
		errorCodecs.byName = map[string]ErrorCodec{}
	}
	if _, taken := errorCodecs.byName[name]; taken {
		panic(fmt.Sprintf("two kinds of errors are named %q", name))
	}
	errorCodecs.byName[name] = c
}

// errorValues encodes the errors that err wraps, in the order of their names.
func errorValues(err error) (values []*taskpb.ErrorValue) {
	errorCodecs.RLock()
	defer errorCodecs.RUnlock()
	for name, c := range errorCodecs.byName {
		if data, ok := c.Encode(err); ok && len(data) <= delivery.Large {
			values = append(values, &taskpb.ErrorValue{Name: name, Data: data})
		}
	}
	slices.SortFunc(values, func(a, b *taskpb.ErrorValue) int { return strings.Compare(a.Name, b.Name) })
	return values
}

// DecodeErrors returns the errors that an executor has encoded.
func DecodeErrors(values []*taskpb.ErrorValue) (errs []error) {
	errorCodecs.RLock()
	defer errorCodecs.RUnlock()
	for _, v := range values {
		if c, ok := errorCodecs.byName[v.Name]; ok {
			if err := c.Decode(v.Data); err != nil {
				errs = append(errs, err)
			}
		}
	}
	return errs
}
