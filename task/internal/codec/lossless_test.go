package codec

import (
	"math/big"
	"net/netip"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"
)

type (
	span  struct{ from, to int }
	named struct{ ID int }
	other struct{ ID int }
	node  struct{ Next *node }
	// stamped inherits MarshalBinary from time.Time; labelled declares its own.
	stamped struct {
		time.Time
		N int
	}
	labelled struct {
		time.Time
		label string
	}
	mixed struct {
		named
		Name   string `json:"name,omitempty"`
		Secret string `json:"-"`
		Cache  int    `cbor:"-"`
		hidden int
	}
)

func (l labelled) MarshalBinary() ([]byte, error)     { return []byte(l.label), nil }
func (l *labelled) UnmarshalBinary(data []byte) error { l.label = string(data); return nil }

func arrives[T any](t *testing.T, v T) {
	t.Helper()
	data, err := EncodeChecked(v)
	if err != nil {
		t.Errorf("%T: %v", v, err)
		return
	}
	if got, err := Decode[T](data); err != nil || !reflect.DeepEqual(got, v) {
		t.Errorf("%+v arrived as %+v, %v", v, got, err)
	}
}

func rejected[T any](t *testing.T, v T, want string) {
	t.Helper()
	if _, err := EncodeChecked(v); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%T: got %v, want %q", v, err, want)
	}
}

func TestValuesArriveWhole(t *testing.T) {
	t.Parallel()
	arrives(t, struct{}{})
	arrives(t, span{})
	arrives(t, mixed{named: named{1}, Name: "a"})
	arrives(t, map[string][]*named{"a": {{1}, nil}})
	arrives(t, &node{&node{}})
	arrives(t, &labelled{label: "a"})
	arrives(t, big.NewInt(7))
	arrives(t, time.Date(2024, 1, 2, 3, 4, 5, 6, time.UTC))
	arrives(t, netip.MustParseAddr("10.0.0.1"))
	arrives(t, &url.URL{Scheme: "s3", Host: "b"})
	arrives(t, []any{"a", 1.5, nil})
	if _, err := EncodeChecked(mixed{Cache: 1}); err != nil {
		t.Errorf("a field that is excluded on purpose: %v", err)
	}
}

func TestLossIsAnError(t *testing.T) {
	t.Parallel()
	rejected(t, span{1, 100}, "field from of codec.span would be lost: it is unexported")
	rejected(t, struct{ R *big.Rat }{big.NewRat(1, 3)}, "of big.Rat would be lost")
	rejected(t, []*big.Float{big.NewFloat(2.5)}, "of big.Float would be lost")
	rejected(t, map[span]int{{1, 2}: 3}, "field from")
	rejected(t, map[string]any{"a": []any{span{0, 2}}}, "field to")
	rejected(t, &stamped{N: 1}, "inherits its marshaling method")
	rejected(t, struct {
		named
		other
	}{named{1}, other{2}}, "another field has the same name")
	rejected(t, struct{ C chan int }{}, "unsupported type")
	cycle := &node{}
	cycle.Next = cycle
	rejected(t, cycle, "refers to itself")
	if _, err := EncodeError(cycle); err == nil {
		t.Error("a cyclic error is encoded")
	}
}

func TestExportedFieldsArriveWithoutTheOthers(t *testing.T) {
	t.Parallel()
	data, err := EncodeChecked(mixed{Name: "a", Secret: "b", Cache: 1, hidden: 2})
	if got, _ := Decode[mixed](data); err != nil || got != (mixed{Name: "a"}) {
		t.Errorf("got %+v, %v", got, err)
	}
	type override struct {
		named
		ID int
	}
	data, err = EncodeChecked(override{named{1}, 2})
	if got, _ := Decode[override](data); err != nil || got != (override{ID: 2}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestOmitted(t *testing.T) {
	t.Parallel()
	type tagged struct {
		Secret string `json:"-"`
		cache  int    `cbor:"-"`
		At     time.Time
		Next   *node
	}
	for value, want := range map[any]string{
		tagged{cache: 1}: "", &labelled{}: "", mixed{}: "codec.mixed.hidden",
		new(map[string][]struct{ M *mixed }): "codec.mixed.hidden",
	} {
		if got, _ := Omitted(reflect.TypeOf(value)); got != want {
			t.Errorf("%T: got %q, want %q", value, got, want)
		}
	}
}
