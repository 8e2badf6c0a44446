// Command wordcount counts the words of files on a cluster, one task for each file:
//
//	go run ./task/example/wordcount README.md DESIGN.md
//
// The texts are the inputs of the tasks, so the workers need no shared file system.
package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/task"
)

var count = task.Func("count", func(_ context.Context, text string) (map[string]int, error) {
	words := map[string]int{}
	for word := range strings.FieldsSeq(strings.ToLower(text)) {
		words[word]++
	}
	return words, nil
})

func main() { task.Main(printMostFrequent) }

func printMostFrequent(ctx context.Context, c *task.Cluster) error {
	var texts []string
	for _, path := range os.Args[1:] {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		texts = append(texts, string(text))
	}
	total := map[string]int{}
	for words, err := range task.Map(ctx, c, count, texts) {
		if err != nil {
			return err
		}
		for word, n := range words {
			total[word] += n
		}
	}
	words := slices.SortedFunc(maps.Keys(total), func(a, b string) int {
		return cmp.Or(total[b]-total[a], strings.Compare(a, b))
	})
	for _, word := range words[:min(len(words), 10)] {
		fmt.Println(total[word], word)
	}
	return nil
}
