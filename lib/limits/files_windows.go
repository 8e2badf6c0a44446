package limits

// maxOpenFiles reports no limit, because Windows has none for sockets.
func maxOpenFiles() (n uint64, limited bool) { return 0, false }
