package units

import (
	"math"
	"testing"
)

func TestFormats(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{Count(0), "0"}, {Count(999), "999"}, {Count(1000), "1,000"}, {Count(-123456), "-123,456"},
		{Count(int64(math.MinInt64)), "-9,223,372,036,854,775,808"},
		{Count(uint64(math.MaxUint64)), "18,446,744,073,709,551,615"},
		{Plural(0, "core"), "0 cores"}, {Plural(int32(1), "core"), "1 core"}, {Plural(1000, "core"), "1,000 cores"},
		{Bytes(0), "0 B"}, {Bytes(999), "999 B"}, {Bytes(1000), "1 KiB"}, {Bytes(50541363), "48.2 MiB"},
		{Bytes(int64(math.MaxInt64)), "8 EiB"}, {Bytes(-1536), "-1.5 KiB"},
		{MiB(0), "0 B"}, {MiB(384), "384 MiB"}, {MiB(1536), "1.5 GiB"}, {MiB(12800 << 10), "12.5 TiB"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
