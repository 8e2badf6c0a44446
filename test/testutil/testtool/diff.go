package testtool

import (
	"fmt"
	"reflect"
	"slices"
)

// Diff returns the paths at which two values differ, each with both values. Unlike reflect.DeepEqual it
// takes two functions that are not nil as equal. Fields with the given names are skipped. The values must
// have no cycles.
func Diff(a, b any, skip ...string) (differences []string) {
	left, right := map[string]string{}, map[string]string{}
	flatten(left, "", reflect.ValueOf(a), skip)
	flatten(right, "", reflect.ValueOf(b), skip)
	for _, side := range []map[string]string{left, right} {
		for path := range side {
			if left[path] != right[path] {
				differences = append(differences, fmt.Sprintf("%s: %q, then %q", path, left[path], right[path]))
			}
		}
	}
	slices.Sort(differences)
	return slices.Compact(differences)
}

func flatten(into map[string]string, path string, v reflect.Value, skip []string) {
	switch v.Kind() {
	case reflect.Invalid:
	case reflect.Pointer, reflect.Interface:
		flatten(into, path, v.Elem(), skip)
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; !slices.Contains(skip, name) {
				flatten(into, path+"."+name, v.Field(i), skip)
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			flatten(into, fmt.Sprintf("%s[%d]", path, i), v.Index(i), skip)
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			flatten(into, fmt.Sprintf("%s[%v]", path, entry.Key()), entry.Value(), skip)
		}
	case reflect.Func, reflect.Chan:
		into[path] = fmt.Sprint("nil: ", v.IsNil())
	default:
		into[path] = fmt.Sprint(v)
	}
}
