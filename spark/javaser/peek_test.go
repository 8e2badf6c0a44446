package javaser

import "testing"

func FuzzPeekClass(f *testing.F) {
	for _, b := range vectors(f) {
		f.Add(b)
		f.Add(b[:min(len(b), 9)])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		name := string(PeekClass(b))
		v, err := Decode(b, Limits{MaxDepth: 64, MaxHandles: 4096, MaxElements: 1 << 16})
		o, isObject := v.(*Object)
		if err != nil || !isObject || name == "" && o.Class.Name == "" {
			return
		}
		// The stream has a modified UTF-8, and may begin with a reset.
		if len(name) == len(o.Class.Name) && name != o.Class.Name || name == "" && b[4] == tcObject {
			t.Errorf("peeked %q, decoded %q", name, o.Class.Name)
		}
	})
}
