//go:build applypanic

package fsm

// A build with the tag applypanic panics in Apply for every driver of the class org.example.Panic.
// Tests of how operators recover from that use it.

func init() { // after that of format.go: files are initialised in the order of their names
	knowCommand(numberOf(&SubmitDriver{}), newCommand[panickingSubmission], 1)
}

type panickingSubmission struct{ SubmitDriver }

func (c *panickingSubmission) apply(t *txn) (any, *Refusal) {
	if c.Driver.MainClass == "org.example.Panic" {
		panic("an unknown defect")
	}
	return c.SubmitDriver.apply(t)
}
