package task

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/task/internal/codec"
)

// Function is a function that executors can run. [Func] makes it.
type Function[In, Out any] struct{ name string }

// Func registers a function under a name. It is called for package variables, so that the
// executors, which are processes of the same program, have the same functions. It panics if the
// name is taken.
//
// Inputs and results are passed as CBOR, with the exported fields of structs; []byte as it is. Their
// size is limited by memory alone. A panic of the function is the failure of the task. A value in an
// interface does not keep its type: a map or struct arrives as map[any]any, an int as uint64 or int64.
//
// Unexported fields arrive as zero, and the driver logs a warning for such a type. A field that is tagged
// `cbor:"-"` or `json:"-"` is omitted without one. A non-zero struct of which nothing would arrive, such as a
// big.Rat, is an error: implement [encoding.BinaryMarshaler] and [encoding.BinaryUnmarshaler] for it.
func Func[In, Out any](name string, f func(context.Context, In) (Out, error)) *Function[In, Out] {
	executor.Register(name, func(ctx context.Context, input []byte) ([]byte, error) {
		in, err := codec.Decode[In](input)
		if err != nil {
			return nil, permanent("decode the input of %s: %v", name, err)
		}
		out, err := f(ctx, in)
		if err != nil {
			return nil, explainLosses(err)
		}
		data, err := codec.EncodeChecked(out)
		if err != nil {
			return nil, permanent("encode the result of %s: %v", name, err)
		}
		return data, nil
	})
	return &Function[In, Out]{name: name}
}

func permanent(format string, a ...any) error {
	return &executor.Failure{Message: fmt.Sprintf(format, a...), Permanent: true}
}
