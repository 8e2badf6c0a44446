package codec

import (
	"cmp"
	stdencoding "encoding"
	"fmt"
	"math/big"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// EncodeChecked is [Encode] for the inputs and results of user functions. It returns an error if a struct
// has data of which nothing would arrive, such as a big.Rat, or if an inherited marshaling method would drop
// an exported field. Other fields that the encoder omits are no error; see [Omitted].
func EncodeChecked[T any](v T) ([]byte, error) { return encodeAfter(checker{}, v) }

// EncodeError is [Encode] for a user's error, whose type is worth transferring even without any of its
// fields. Unlike Encode, it returns an error for a cyclic value.
func EncodeError[T any](v T) ([]byte, error) { return encodeAfter(checker{onlyCycles: true}, v) }

func encodeAfter[T any](c checker, v T) ([]byte, error) {
	if err := c.check(reflect.ValueOf(&v).Elem(), 0); err != nil {
		return nil, fmt.Errorf("cannot transfer %T: %w", v, err)
	}
	return Encode(v)
}

// Omitted returns the first field within a type that the encoder omits although no tag says so, and the
// reason. field is empty if there is none. The dynamic types of interfaces are not known here.
func Omitted(t reflect.Type) (field, reason string) { return firstOmitted(t, map[reflect.Type]bool{}) }

func firstOmitted(t reflect.Type, seen map[reflect.Type]bool) (name, reason string) {
	if seen[t] || planOf(t).lossless {
		return "", ""
	}
	seen[t] = true
	var parts []reflect.Type
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		parts = append(parts, t.Elem())
	case reflect.Map:
		parts = append(parts, t.Key(), t.Elem())
	}
	for _, f := range planOf(t).fields {
		if f.omitted != "" {
			return fmt.Sprintf("%v.%s", t, f.Name), f.omitted
		}
		parts = append(parts, f.Type)
	}
	for i := 0; i < len(parts) && name == ""; i++ {
		name, reason = firstOmitted(parts[i], seen)
	}
	return name, reason
}

// maxDepth bounds the nesting of values, pointers included. It is beyond what the decoder accepts.
const maxDepth = 4000

// checker finds the values that must not be encoded.
type checker struct{ onlyCycles bool }

// check returns an error for the first such value in v.
func (c checker) check(v reflect.Value, depth int) (err error) {
	plan := planOf(v.Type())
	if plan.lossless {
		return nil
	}
	if depth++; depth > maxDepth {
		return fmt.Errorf("a value of type %v refers to itself or is nested too deeply", v.Type())
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			return c.check(v.Elem(), depth)
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = c.check(v.Index(i), depth)
		}
	case reflect.Map:
		for entry := v.MapRange(); err == nil && entry.Next(); {
			err = cmp.Or(c.check(entry.Key(), depth), c.check(entry.Value(), depth))
		}
	case reflect.Struct:
		for i := 0; i < len(plan.fields) && err == nil; i++ {
			f := &plan.fields[i]
			switch value, inNilPointer := v.FieldByIndexErr(f.Index); {
			case inNilPointer != nil:
			case f.omitted == "":
				err = c.check(value, depth)
			case !c.onlyCycles && (plan.opaque || f.omitted == inherited && f.IsExported()) && !value.IsZero():
				err = fmt.Errorf("field %s of %v would be lost: %s", f.Name, v.Type(), f.omitted)
			}
		}
	}
	return err
}

// plan is what has to be checked in the values of a type.
type plan struct {
	lossless bool // no value of the type needs a check
	opaque   bool // a struct of which the encoder omits every field
	fields   []field
}

// field is a field of a struct, or of a struct that it embeds.
type field struct {
	reflect.StructField
	key     string
	tagged  bool
	omitted string // why the encoder omits it, with the remedy; empty if it does not
}

var plans sync.Map // by reflect.Type

func planOf(t reflect.Type) *plan {
	if p, ok := plans.Load(t); ok {
		return p.(*plan)
	}
	p := &plan{lossless: isLossless(t, nil)}
	if t.Kind() == reflect.Struct && !p.lossless {
		p.fields = fieldsOf(t)
		p.opaque = embeddedMarshaler(t) < 0 &&
			!slices.ContainsFunc(p.fields, func(f field) bool { return f.omitted == "" })
	}
	plans.Store(t, p)
	return p
}

// isLossless reports whether the encoder keeps all data of every value of a type.
func isLossless(t reflect.Type, outer []reflect.Type) bool {
	if slices.Contains(outer, t) {
		return false // its values may be cyclic
	}
	outer = append(outer, t)
	if t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[big.Int]() ||
		hasMarshaler(t) && embeddedMarshaler(t) < 0 {
		return true
	}
	switch t.Kind() {
	case reflect.Interface:
		return false
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return isLossless(t.Elem(), outer)
	case reflect.Map:
		return isLossless(t.Key(), outer) && isLossless(t.Elem(), outer)
	case reflect.Struct:
		return !slices.ContainsFunc(fieldsOf(t), func(f field) bool {
			return f.omitted != "" || !isLossless(f.Type, outer)
		})
	}
	return true // the encoder itself rejects channels, functions and complex numbers
}

func hasMarshaler(t reflect.Type) bool {
	if t.Kind() != reflect.Pointer {
		t = reflect.PointerTo(t)
	}
	return t.Implements(reflect.TypeFor[cbor.Marshaler]()) ||
		t.Implements(reflect.TypeFor[stdencoding.BinaryMarshaler]())
}

// embeddedMarshaler returns the index of the embedded field whose marshaling method a struct has
// inherited, or -1. Such a method encodes only that field.
func embeddedMarshaler(t reflect.Type) int {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || !hasMarshaler(t) || declaresMarshaler(t) {
		return -1
	}
	for f := range t.Fields() {
		if f.Anonymous && hasMarshaler(f.Type) {
			return f.Index[0]
		}
	}
	return -1
}

// declaresMarshaler reports whether a marshaling method is written for the type itself. The compiler
// generates the methods that a type inherits.
func declaresMarshaler(t reflect.Type) bool {
	for _, receiver := range []reflect.Type{t, reflect.PointerTo(t)} {
		binary, _ := receiver.MethodByName("MarshalBinary")
		own, _ := receiver.MethodByName("MarshalCBOR")
		for _, method := range []reflect.Value{binary.Func, own.Func} {
			if !method.IsValid() {
				continue
			}
			if file, _ := runtime.FuncForPC(method.Pointer()).FileLine(method.Pointer()); file != "<autogenerated>" {
				return true
			}
		}
	}
	return false
}

const (
	optOut     = "tag it `cbor:\"-\"` if it is not needed"
	unexported = "it is unexported; export it, implement encoding.BinaryMarshaler and BinaryUnmarshaler, or " + optOut
	shadowed   = "another field has the same name; give it a name in a cbor tag, or " + optOut
	inherited  = "the struct inherits its marshaling method from an embedded field; give that field a name"
)

// fieldsOf returns the fields of a struct that may hold data. Like encoding/json, the encoder flattens
// embedded structs, and of fields with the same key keeps the least nested one.
func fieldsOf(t reflect.Type) []field {
	if at := embeddedMarshaler(t); at >= 0 {
		var fields []field
		for f := range t.Fields() {
			if f.Index[0] != at && !isIgnored(t, f) {
				fields = append(fields, field{StructField: f, omitted: inherited})
			}
		}
		return fields
	}
	fields := flatten(t, nil, nil)
	var hidden []int
	for i, f := range fields {
		for j, other := range fields {
			wins := len(f.Index) < len(other.Index) || len(f.Index) == len(other.Index) && f.tagged && !other.tagged
			if i != j && f.omitted == "" && other.omitted == "" && f.key == other.key && !wins {
				hidden = append(hidden, i)
			}
		}
	}
	for _, i := range hidden {
		fields[i].omitted = shadowed
	}
	return fields
}

func flatten(t reflect.Type, index []int, outer []reflect.Type) (fields []field) {
	outer = append(outer, t)
	for f := range t.Fields() {
		if isIgnored(t, f) {
			continue
		}
		f.Index = slices.Concat(index, f.Index)
		tag := cmp.Or(f.Tag.Get("cbor"), f.Tag.Get("json"))
		name, _, _ := strings.Cut(tag, ",")
		out := field{StructField: f, key: cmp.Or(name, f.Name), tagged: tag != ""}
		base := f.Type
		if base.Kind() == reflect.Pointer {
			base = base.Elem()
		}
		switch embedded := f.Anonymous && base.Kind() == reflect.Struct; {
		case !f.IsExported() && !embedded:
			out.omitted = unexported
		case embedded && name == "" && slices.Contains(outer, base):
			out.omitted = shadowed
		case embedded && name == "":
			fields = append(fields, flatten(base, f.Index, outer)...)
			continue
		}
		fields = append(fields, out)
	}
	return fields
}

// isIgnored reports whether a field is excluded on purpose or holds no data, as the bookkeeping of
// locks and protobuf messages.
func isIgnored(t reflect.Type, f reflect.StructField) bool {
	_, isMessage := reflect.PointerTo(t).MethodByName("ProtoReflect")
	return f.Name == "_" || cmp.Or(f.Tag.Get("cbor"), f.Tag.Get("json")) == "-" ||
		isMessage && slices.Contains([]string{"state", "sizeCache", "unknownFields"}, f.Name) ||
		f.Type == reflect.TypeFor[sync.Mutex]() || f.Type == reflect.TypeFor[sync.RWMutex]()
}
