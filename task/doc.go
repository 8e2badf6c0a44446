// Package task runs Go functions on a Firesteel cluster.
//
// A program registers functions with [Func], and maps them over inputs with [Map] or [Each]:
//
//	var square = task.Func("square", func(ctx context.Context, n int) (int, error) { return n * n, nil })
//
//	func main() {
//		task.Main(func(ctx context.Context, c *task.Cluster) error {
//			for r, err := range task.Map(ctx, c, square, []int{1, 2, 3}) {
//				if err != nil {
//					return err
//				}
//				fmt.Println(r)
//			}
//			return nil
//		})
//	}
//
// The process that a user starts is the driver. The same program is its executors: each worker fetches it
// once and keeps it by its SHA-256. Executors get neither the driver's arguments nor its variables, so
// all that a task needs is in its input. What tasks print is in the executors' logs.
//
// # Which cluster
//
// That of clusterctl: CLUSTERCTL_ADDRESS and FIRESTEEL_TOKEN, or what clusterctl login has stored, or
// clusterd dev on this machine. Under go test, and with CLUSTERCTL_ADDRESS=local, executors are child
// processes and no cluster is needed.
//
// # Failures
//
// A task that returns an error or panics runs again, up to [Options.Attempts] times in all. One that is
// lost with its worker runs again without counting. So a function may run twice for an input, but there
// is one result. Errors arrive as [*Error], in which errors.Is and errors.As find those that [ErrorValue]
// and [ErrorType] have made known.
//
// A function should return when its context ends. If it runs on for 10 s, its executor is ended.
//
// Linux only. The packages below this one are its parts; most programs do not need them.
package task
