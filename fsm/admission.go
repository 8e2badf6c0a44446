package fsm

// Admission is what the masters decided about an application or a driver when they accepted it.
// States share its slices, so they are replaced, not changed.
type Admission struct {
	// Principal is the authenticated user. On a cluster without authentication, it is the name that
	// the client gave.
	Principal string   `cbor:"1,keyasint,omitempty"`
	Groups    []string `cbor:"2,keyasint,omitempty"` // of the principal, at the time of admission
	// Queue is empty if queues were disabled at the time of admission.
	Queue    string   `cbor:"3,keyasint,omitempty"`
	Priority int      `cbor:"4,keyasint,omitempty"` // within the queue; higher is served first
	Labels   []string `cbor:"5,keyasint,omitempty"` // that its workers must have; sorted
	// ViewUsers and ViewGroups may read its logs, environment and Spark UI, like the principal.
	ViewUsers  []string `cbor:"6,keyasint,omitempty"`
	ViewGroups []string `cbor:"7,keyasint,omitempty"`
}
