package rpc

// IncarnationEndpoint returns the name of an endpoint of Spark's RPC that a Firesteel worker has besides
// its "Worker". A master asks the process at a worker's address whether this endpoint exists, to
// learn whether it is still the process that registered: machines may have exchanged their
// addresses since.
func IncarnationEndpoint(incarnation string) string { return "Worker-" + incarnation }
