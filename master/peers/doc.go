// Package peers knows Spark's processes: drivers, submission clients and Spark's own workers.
//
// Registry finds the connection that a process has opened to this master. Identifier finds out
// which Spark release is at the other end of a connection. Server and Relays let a leader speak to a
// process through another master. The functions speak to a process that the replicated state names.
//
// The package decides nothing and commits nothing.
//
// # Spark versions
//
// The messages of the supported Spark versions differ in few classes, but Java rejects a class with
// another serialVersionUID. The first message of a connection reveals the Scala version, and a
// registration most of the rest. Identifier probes for the feature release; see
// releases.Table.ClassQuestion. The registration stores the result as a label such as 4.1/2.13@4.2,
// so the scheduler compares only labels. Further probes separate incompatible patch releases, but only
// if the workers announce several, so that older workers keep getting work.
package peers
