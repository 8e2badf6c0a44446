// Package codec encodes the values that drivers and executors exchange, as CBOR. Strings need not be
// UTF-8, since names of files are not, and times are kept exactly.
package codec

import "github.com/fxamacker/cbor/v2"

// Encode returns the encoding of a value; a []byte as it is.
func Encode[T any](v T) ([]byte, error) {
	if b, ok := any(&v).(*[]byte); ok {
		return *b, nil
	}
	return encoding.Marshal(v)
}

// Decode is the inverse of Encode.
func Decode[T any](data []byte) (v T, err error) {
	if b, ok := any(&v).(*[]byte); ok {
		*b = data
		return v, nil
	}
	err = decoding.Unmarshal(data, &v)
	return v, err
}

var encoding, decoding = modes()

func modes() (cbor.EncMode, cbor.DecMode) {
	e, err := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode()
	if err != nil {
		panic(err) // the options are constant
	}
	d, err := cbor.DecOptions{
		MaxArrayElements: 1<<31 - 1, MaxMapPairs: 1<<31 - 1, MaxNestedLevels: 1000, UTF8: cbor.UTF8DecodeInvalid,
	}.DecMode()
	if err != nil {
		panic(err)
	}
	return e, d
}
