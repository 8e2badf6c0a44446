// Package convert translates between the types of the replicated state (fsm) and those of the
// systems around it: Spark's messages, and the messages between masters and workers (clusterpb).
// Each pair of types meets only here.
//
// From... returns the state's type, To... the other system's.
package convert
