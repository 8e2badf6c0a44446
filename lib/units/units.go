// Package units formats counts and sizes for users. The CLI, the web UI and error messages all use
// it, so that a value reads the same everywhere.
package units

import (
	"math"
	"strconv"
	"strings"
)

// Integer is a type that can be counted.
type Integer interface {
	~int | ~int32 | ~int64 | ~uint32 | ~uint64
}

// Count formats a number with thousands separators: 1,000.
func Count[T Integer](n T) string {
	digits, sign := strconv.FormatUint(uint64(n), 10), ""
	if n < 0 {
		digits, sign = strconv.FormatUint(-uint64(n), 10), "-"
	}
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return sign + digits
}

// Plural formats a number with a noun that has a regular plural: 1 worker, 1,000 workers.
func Plural[T Integer](n T, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return Count(n) + " " + noun + "s"
}

var binaryUnits = [...]string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}

// Bytes formats a number of bytes with at most three digits: 512 B, 48.2 MiB, 900 GiB.
func Bytes[T Integer](n T) string { return size(float64(n), 0) }

// MiB is Bytes for a number of MiB, the unit in which Spark counts memory.
func MiB[T Integer](n T) string {
	if n == 0 {
		return "0 B"
	}
	return size(float64(n), 2)
}

func size(value float64, unit int) string {
	for math.Abs(value) >= 999.5 && unit < len(binaryUnits)-1 {
		value, unit = value/1024, unit+1
	}
	decimals := 0
	if math.Abs(value) < 99.95 {
		decimals = 1
	}
	return strings.TrimSuffix(strconv.FormatFloat(value, 'f', decimals, 64), ".0") + " " + binaryUnits[unit]
}
