// Package session is a worker's side of its connection to the leader (master/workers is the other
// side). It lists what runs here, sends reports and heartbeats, extends the lease of drivers, and
// passes the leader's commands on. It refuses those of deposed leaders. Package worker finds the
// leader and carries the commands out.
package session
