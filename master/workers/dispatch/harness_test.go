package dispatch

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func now() int64 { return time.Now().UnixMilli() }

func key(a *fsm.App, id int) fsm.ExecutorKey { return fsm.ExecutorKey{AppID: a.ID, ID: id} }

const patience = 20 * time.Second
