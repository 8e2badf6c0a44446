package servers

// Notice is something that the sessions of a Spark Connect server must be told.
type Notice struct {
	// Text is sent once to each session as a warning. PySpark displays warnings only when it sets a property.
	Text string
	// Explains may be empty. An error of the server that contains it is replaced by Text, in every client.
	Explains string
	// Except may be empty. An error that contains it stays as it is, because programs catch it by its class.
	Except string
	// Quiet is set if Text only explains errors, and is not sent as a warning.
	Quiet bool
}
