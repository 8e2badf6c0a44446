package main

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/rpc/token"
)

// hideTokens overwrites the tokens in this process's command line and environment as /proc shows them,
// where users' programs could read them. os.Args and os.Environ keep their values.
func hideTokens() error {
	if !slices.ContainsFunc(slices.Concat(os.Args, os.Environ()), token.Pattern.MatchString) {
		return nil
	}
	for i, arg := range os.Args {
		os.Args[i] = strings.Clone(arg) // the runtime has copied only the environment
	}
	begin, end, err := procstat.OwnArguments()
	if err != nil {
		return err
	}
	memory, err := os.OpenFile("/proc/self/mem", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	shown := make([]byte, end-begin)
	if _, err := memory.ReadAt(shown, begin); err != nil {
		return err
	}
	hidden := token.Pattern.ReplaceAllFunc(shown, func(t []byte) []byte { return bytes.Repeat([]byte("x"), len(t)) })
	_, err = memory.WriteAt(hidden, begin)
	return err
}
