// Package resources handles custom resources such as GPUs as Spark's ResourceUtils does: [Discover]
// finds the addresses that this machine has, [WriteFile] tells an executor or driver which of them
// it may use.
package resources
