// Package limits bounds what the peers of a process can use in all of their connections together:
// the number of connections, and the memory of their messages. When a bound is exceeded, a
// connection of the host that uses most is closed, so a host that floods a port loses its
// connections before others do.
package limits
