package cluster

// UseAddress makes a worker listen on another loopback address than 127.0.0.1, and announce it. The worker must
// not have been started.
func (c *Cluster) UseAddress(w *Worker, ip string) {
	w.name, w.bind = ip, ip
	w.Member = c.newWorker(w)
}
