// Package diagnose finds in what machines report of themselves (internal/machine) what makes Spark
// jobs fail there, and says what to do about it. The reports are its only input.
package diagnose
