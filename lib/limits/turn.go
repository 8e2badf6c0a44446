package limits

import "runtime"

// largeMessage is the size in bytes from which messages are parsed in turns.
const largeMessage = 64 << 10

// turns has a place for each large message that is being parsed.
var turns = make(chan struct{}, runtime.GOMAXPROCS(0))

// Turn waits until a message of so many bytes may be parsed; the caller calls done after parsing. A
// parsed message takes up to fifty times the memory of its bytes, which a Memory does not count,
// and parsing more of them at once than there are processors would not be faster. Small messages do
// not wait.
func Turn(bytes int) (done func()) {
	if bytes < largeMessage {
		return func() {}
	}
	turns <- struct{}{}
	return func() { <-turns }
}
