package cluster

import (
	"context"
	"net"
)

// Application describes an application to a [Source].
type Application struct {
	Name string
	// User is for display.
	User string
	// Executable is the program of the executors; nil: "clusterd executor" of the workers.
	Executable *Executable
	// Cores and MemoryMiB are those of each executor. 0 cores: all free ones of a worker. 0 MiB:
	// Spark's default.
	Cores, MemoryMiB int
	// MaxCores limits the cores of all executors together. 0: no limit.
	MaxCores int
	// Resources of each executor, such as gpu: 2.
	Resources map[string]int
	// Admission is ignored for a driver in cluster mode, except for its readers.
	Admission Admission
	// Executors is how many are wanted in total; -1: no limit.
	Executors int
	// Addresses of the driver, host:port, each to be tried by executors.
	Addresses []string
	// Certificate is the SHA-256 of the certificate by which executors recognise the driver.
	Certificate []byte
}

// Source provides applications with executors.
type Source interface {
	// Listen opens the port that executors dial. The addresses are those by which they reach it,
	// each to be tried.
	Listen(ctx context.Context) (ln net.Listener, addresses []string, err error)
	// Register registers an application. The context is that of the registration alone.
	Register(ctx context.Context, a Application) (Session, error)
}

// Session is a registered application. Its methods may be called by several goroutines; one of them
// calls Next.
type Session interface {
	// ID returns the id of the application.
	ID() string
	// Secret returns the secret by which executors prove that they belong to the application.
	Secret() []byte
	// Next waits for the next event. An error other than that of ctx means that the session is lost
	// permanently.
	Next(ctx context.Context) (Event, error)
	// SetExecutors changes how many executors are wanted in total; -1: no limit.
	SetExecutors(total int)
	// Kill ends executors. The source may start others instead.
	Kill(ids ...int)
	// Accept waits for a connection of an executor or worker that cannot dial the driver and comes
	// through the source. It blocks until the context ends where there is no such way.
	Accept(ctx context.Context) (net.Conn, error)
	// Close unregisters the application, which ends its executors. The message says why it failed.
	Close(failed bool, message string) error
}
