package javaser

import "encoding/binary"

// PeekClass returns the class name of the object with which a stream begins, without decoding or
// validating the rest. It returns nil if the stream begins with anything else.
func PeekClass(stream []byte) []byte {
	const header = 8 // magic, version, TC_OBJECT, TC_CLASSDESC, and the length of the name
	if len(stream) < header || stream[4] != tcObject || stream[5] != tcClassDesc {
		return nil
	}
	end := header + int(binary.BigEndian.Uint16(stream[6:]))
	if end > len(stream) {
		return nil
	}
	return stream[header:end]
}
