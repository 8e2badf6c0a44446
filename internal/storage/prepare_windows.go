package storage

// Only workers prepare a storage directory, and they require Linux.
const onlyDirectory, noFollow = 0, 0

func statfs(string) {}
