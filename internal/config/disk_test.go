package config

import (
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestDiskSettings(t *testing.T) {
	t.Parallel()
	read := func(key, value string) (Disk, error) {
		r := &reader{conf: NewConf(map[string]string{key: value}, nil)}
		return r.disk(), r.err()
	}
	for _, c := range []struct {
		key, value string
		want       Disk
	}{
		{keyDiskMinFree, "", Disk{}},
		{keyDiskMinFree, "10g", Disk{MinFree: MemorySize{Bytes: 10 * GiB}}},
		{keyDiskMinFree, " 25 % ", Disk{MinFree: MemorySize{Share: 0.25}}},
		{keyDiskMinFree, "0", Disk{Unguarded: true}},
		{keyDiskMinFree, "0%", Disk{Unguarded: true}},
		{appconf.WorkerDiskAppLimitKey, "512", Disk{AppLimit: 512 * MiB}},
		{appconf.WorkerDiskAppLimitKey, "0", Disk{}},
	} {
		if got, err := read(c.key, c.value); err != nil || got != c.want {
			t.Errorf("%s=%q: %+v, %v", c.key, c.value, got, err)
		}
	}
	for _, key := range []string{keyDiskMinFree, appconf.WorkerDiskAppLimitKey} {
		for _, value := range []string{"-1g", "much", "90%", "NaN%", "-5%", "%", "99999999999999999999t"} {
			if got, err := read(key, value); err == nil {
				t.Errorf("%s=%q is accepted as %+v", key, value, got)
			}
		}
	}
}
