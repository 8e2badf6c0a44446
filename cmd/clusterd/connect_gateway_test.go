package main

import (
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
)

func TestDevClustersHaveTheirOwnGateways(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for range 2 {
		p := start(t, "--log-level", "warn", "dev", "--masters", "1", "--workers", "0")
		defer p.stop(syscall.SIGINT)
		address := p.find(`Connect: +sc://(127\.0\.0\.1:\d+)\n`)
		reply, err := http.Get("http://" + address)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(reply.Body)
		reply.Body.Close()
		if err != nil || seen[address] || !strings.Contains(string(text), "Spark Connect port") {
			t.Errorf("%s, after %v: %q, %v", address, seen, text, err)
		}
		seen[address] = true
	}
}
