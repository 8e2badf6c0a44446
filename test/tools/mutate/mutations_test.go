package main

import "testing"

func TestNestedMutations(t *testing.T) {
	const (
		source = "package p\nfunc f() { if a && b < c { write(0o600) }; if err != nil { log.Warn() } }\n"
		want   = "package p\nfunc f() { if ((((a) || mutated(1)) && ((((b < c) != (mutated(3) && b == c))) || " +
			"mutated(2))) && !mutated(0)) { if !mutated(4) { write(mutatedMode(mutated(5), 0o600)) } }; " +
			"if err != nil { log.Warn() } }\n"
	)
	got, all, err := mutate("p.go", source, nil)
	if got != want || len(all) != 6 {
		t.Errorf("got %d mutations (%v):\n%swant 6:\n%s", len(all), err, got, want)
	}
}

func TestConditionsOutsideOfIfStatements(t *testing.T) {
	const (
		source = "package p\nfunc f() bool { switch a { case b: }; switch { case c, d: }; return a == b }\n"
		want   = "package p\nfunc f() bool { switch a { case b: }; switch { case ((c) && !mutated(0)), " +
			"((d) && !mutated(1)): }; return ((a == b) || mutated(2)) }\n"
	)
	if got, _, err := mutate("p.go", source, nil); got != want {
		t.Errorf("got (%v):\n%swant:\n%s", err, got, want)
	}
}
