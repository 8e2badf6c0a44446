package fsm

// Requirement is a process that a driver needs beside itself in order to complete: its first executor, or the
// server of a Connect client. It is what the submission declares. The program may request another size later.
type Requirement struct {
	Cores  int `cbor:"1,keyasint"`
	HeapMB int `cbor:"2,keyasint"`
	// NonHeapMB is the non-heap memory that the masters count. It can be waived, see WaiveNonHeap.
	NonHeapMB int              `cbor:"3,keyasint,omitempty"`
	Resources []ResourceAmount `cbor:"4,keyasint,omitempty"`
}

// Amount returns what the process adds to the holdings of its queue.
func (r Requirement) Amount() Amount { return AmountOf(r.Cores, r.HeapMB+r.NonHeapMB, r.Resources) }

// Requirements returns the processes that must run at the same time as the driver. A Spark driver that was
// submitted before format 9 has none.
func (d *Driver) Requirements() []Requirement {
	switch {
	case d.Job != nil && len(d.Requires) == 0: // from a version before 0.9.0
		return []Requirement{{Cores: 1, HeapMB: d.Job.TaskMemoryMB}}
	case d.Serves(HistoryServer):
		return nil
	}
	return d.Requires
}
