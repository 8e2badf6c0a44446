package history

// Withdrawal is the code of an fsm.Withdrawal.
type Withdrawal string

var withdrawals = map[Withdrawal]string{
	"unplaced":   "no usable worker had capacity for the server or its first executor",
	"yielded":    "the spare server yielded its capacity to other work",
	"left_group": "the user left a group; the next request starts a new server",
	"obsolete":   "the spare server was no longer needed or usable",
	"idle":       "the server was idle, and pending work needed its memory",
	"drained":    "the server was idle, and its worker was drained",
	"replaced":   "the server was unused, and a session needed one with other settings",
	"run_ended":  "the job that the server was started for has ended",
	"restored":   "the cluster was restored from a snapshot; the next request starts a new server",
}

// Text explains why the masters stopped a server; "" for an unknown code.
func (w Withdrawal) Text() string { return withdrawals[w] }
