package task_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"slices"
	"time"

	"github.com/firesteel/firesteel/task"
)

var square = task.Func("square", func(_ context.Context, n int) (int, error) { return n * n, nil })

func ExampleMap() {
	ctx := context.Background()
	c, err := task.Open(ctx, task.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close(nil)
	for r, err := range task.Map(ctx, c, square, []int{1, 2, 3}) {
		fmt.Println(r, err)
	}
	// Output:
	// 1 <nil>
	// 4 <nil>
	// 9 <nil>
}

var errNegative = task.ErrorValue(errors.New("negative"))

var root = task.Func("root", func(_ context.Context, x float64) (float64, error) {
	if x < 0 {
		return 0, fmt.Errorf("root of %v: %w", x, errNegative)
	}
	return math.Sqrt(x), nil
})

func ExampleEach() {
	ctx := context.Background()
	c, err := task.Open(ctx, task.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close(nil)
	options := task.Options{KeepGoing: true, Attempts: 1, Timeout: time.Minute}
	for r := range task.Each(ctx, c, root, slices.Values([]float64{16, -1}), options) {
		fmt.Println(r.Index, r.Value, errors.Is(r.Err, errNegative))
	}
	// Unordered output:
	// 0 4 false
	// 1 0 true
}
