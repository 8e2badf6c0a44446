// Squares runs rounds of tasks, and prints a line after each, until the file "stop" exists. It is
// built against a released version of package task.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/firesteel/firesteel/task"
)

var square = task.Func("square", func(_ context.Context, n int) (int, error) {
	time.Sleep(50 * time.Millisecond) // so that restarts of masters interrupt rounds
	return n * n, nil
})

func main() {
	task.MainWith(task.Config{MaxCores: 1}, func(ctx context.Context, c *task.Cluster) error {
		for {
			sum := 0
			for n, err := range task.Map(ctx, c, square, []int{1, 2, 3, 4}) {
				if err != nil {
					return err
				}
				sum += n
			}
			fmt.Println("sum", sum)
			if _, err := os.Stat("stop"); err == nil {
				return nil
			}
		}
	})
}
