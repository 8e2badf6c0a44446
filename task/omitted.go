package task

import (
	"cmp"
	"log/slog"
	"reflect"
	"sync"

	"github.com/firesteel/firesteel/task/internal/codec"
)

// omissions warns of the fields that arrive as zero although no tag says so, once for each type.
type omissions struct {
	log  *slog.Logger // nil: the default logger
	seen sync.Map     // by reflect.Type
}

// errorOmissions is for the types of [ErrorType], which belong to no cluster.
var errorOmissions omissions

func (o *omissions) check(t reflect.Type) {
	if _, seen := o.seen.LoadOrStore(t, true); seen {
		return
	}
	log := cmp.Or(o.log, slog.Default())
	if field, reason := codec.Omitted(t); field != "" {
		log.Warn("field is not transferred between driver and executors", "field", field, "reason", reason)
	}
}
