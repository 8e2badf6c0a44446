package layouttest

import (
	"encoding/json"
	"errors"
	"testing"
)

func TestContains(t *testing.T) {
	const released = `{"a":[{"b":1},{"b":2}],"index":3}`
	for text, ok := range map[string]bool{
		released: true,
		`{"a":[{"b":2,"new":0},{"b":0},{"b":1}],"index":4}`: true,
		`{"a":[{"b":1}]}`:           false,
		`{"a":[{"b":1},{"b":"2"}]}`: false,
		`{"A":[{"b":1},{"b":2}]}`:   false,
		`[]`:                        false,
	} {
		var got, want any
		if err := errors.Join(json.Unmarshal([]byte(text), &got), json.Unmarshal([]byte(released), &want)); err != nil {
			t.Fatal(err)
		}
		if err := Contains(got, want, "index"); (err == nil) != ok {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
