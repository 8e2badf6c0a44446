package bomb

import "unsafe"

// Text changes a text so that reading it panics, as with a nil pointer. It is for tests of code
// that must survive a bad record. An empty text does not change.
func Text(text *string) {
	header := (*struct {
		data unsafe.Pointer
		size int
	})(unsafe.Pointer(text))
	header.data = nil
}
