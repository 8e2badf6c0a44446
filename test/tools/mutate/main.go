// Command mutate plants a seeded sample of small bugs in a package, and reports those that its short tests miss.
//
//	go run ./test/tools/mutate [-seed N] [-count N] [-files REGEXP] [-run REGEXP] [-faster DURATION] DIRECTORY
//
// It compiles all mutations into one test binary with -overlay, and a variable activates one of them. Each mutation
// runs only the tests that reach it. The tests run under bubblewrap, without a network or write access to the host,
// because a mutation can remove the check that confines a test to its own directory.
package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

var (
	seed   = flag.Uint64("seed", 1, "selects the sample")
	count  = flag.Int("count", 30, "size of the sample")
	files  = flag.String("files", "", "only mutations whose FILE:LINE matches this regular expression")
	tests  = flag.String("run", "^(Test|Fuzz|Example)", "only tests that match this regular expression")
	faster = flag.Duration("faster", time.Hour, "report a mutation as untried if only slower tests could catch it")
)

func main() {
	log.SetFlags(0)
	if flag.Parse(); flag.NArg() != 1 {
		log.Fatal("usage: mutate [FLAGS] DIRECTORY")
	}
	if err := run(flag.Arg(0)); err != nil {
		log.Fatal(err)
	}
}

func run(dir string) error {
	places, err := regexp.Compile(*files)
	if err != nil {
		return err
	}
	var b binary
	if b.dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if b.work, err = os.MkdirTemp("", "mutate-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.work)
	all, err := b.build()
	if err != nil {
		return err
	}
	traces, err := b.trace(*tests)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(m mutation) bool { return !places.MatchString(m.place) })
	sample := rand.New(rand.NewPCG(*seed, 0)).Perm(len(all))[:min(*count, len(all))]
	slices.Sort(sample)
	caught := 0
	for _, i := range sample {
		if result := b.try(all[i], traces, *faster); result == isCaught {
			caught++
		} else {
			fmt.Printf("%s %s: %s\n", result, all[i].place, all[i].description)
		}
	}
	fmt.Printf("%s: the tests catch %d of %d mutations, sampled from %d\n", dir, caught, len(sample), len(all))
	return nil
}
