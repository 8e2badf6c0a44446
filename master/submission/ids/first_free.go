package ids

import "time"

// FirstFree returns the number at which IDs continue after the state has gone back in time. It is 0 for a
// pattern that has the time to the second, as the default does. For others it is the time in ms, which is above
// the numbers of earlier restores too.
func FirstFree(pattern string, at time.Time) uint64 {
	p, err := Parse(pattern)
	if err != nil {
		return 0 // a master does not start with it
	}
	minute := at.Truncate(time.Minute)
	first, _ := p.At(minute) // Parse has checked it
	if second, _ := p.At(minute.Add(time.Second)); first != second {
		return 0
	}
	return uint64(at.UnixMilli())
}
