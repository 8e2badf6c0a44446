package config

import (
	"os"

	"github.com/firesteel/firesteel/spark/sparkenv"
)

// Env holds environment variables by name. A nil Env is empty.
type Env map[string]string

// OSEnv copies the environment of this process.
func OSEnv() Env { return EnvOf(os.Environ()) }

// EnvOf makes an Env of KEY=VALUE strings; the last of equal keys wins.
func EnvOf(environ []string) Env { return sparkenv.Parse(environ) }

// Lookup returns the value and reports whether the variable is set, even if empty.
func (e Env) Lookup(key string) (string, bool) {
	v, ok := e[key]
	return v, ok
}

// Get returns the value, "" if unset.
func (e Env) Get(key string) string { return e[key] }

// List returns KEY=VALUE strings in no particular order.
func (e Env) List() []string { return sparkenv.List(e) }
