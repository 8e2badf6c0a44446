// Package raftnode is one member of a Raft group. It replicates opaque byte strings (commands) to a
// [Machine], and knows nothing of Spark, gRPC or gossip.
//
// What it adds to hashicorp/raft:
//
//   - Group commit: commands that arrive while an entry is being written share the next one
//     ([Node.Propose]).
//   - Waiting requests: while there is no leader, a proposal or a linearizable read waits for one
//     instead of failing. Followers forward through [Forwarder].
//   - A leader lifecycle ([Config.Lead]): its context ends with the term, and also when the local
//     disk hangs.
//   - Fast failover: a leader whose process has ended is replaced in milliseconds instead of after
//     the heartbeat timeout, and one whose disk hangs stops its heartbeats, so that the others
//     replace it.
//   - Bootstrap by an expected number of masters ([Bootstrapper]): masters that are started
//     together, in any order, form one group.
//   - An [Autopilot] that replaces voters which stay dead.
//
// What it does not do: it does not deduplicate commands (the machine does, by a request id inside
// the command, since after "leadership lost" the outcome is unknown and the same bytes are proposed
// again), it does not decide which masters should be members, and it leaves the authentication of
// peers to [Security].
//
// Files in reading order:
//
//   - config.go, node.go, errors.go: settings, start and stop. datadir.go and identity.go claim the
//     data directory, whose contents are the package storage's.
//   - propose.go, batcher.go, entry.go, machine.go, appliedindex.go: the way of a command to the
//     machine. read.go and confirm.go: linearizable reads. compaction.go bounds the log in bytes.
//   - leader.go, lead.go: which node leads, and the work of a leader. leaderwatch.go, silence.go,
//     splitvote.go and stranded.go call elections earlier than raft would; diskfull.go defers them.
//     transfer.go hands the leadership over, and slowdisks.go keeps it if all disks are slow.
//     failover.go measures a change of the leader.
//   - transport.go, stream.go, slowlink.go, handshake.go, addresses.go: connections between members.
//     redial.go, followers.go, blackhole.go and largepackets.go handle their failures.
//   - cluster.go, bootstrap.go, autopilot.go, autopilot_plan.go: which nodes are members, and which
//     of them vote.
//   - joining.go, setback.go, recovery.go: members that have lost their data or were set back by a
//     backup; checksum.go detects a lost entry. raiseterm.go, readdir.go, replay.go and
//     replaydir.go: what operators need to inspect and restore a cluster.
//   - legacy.go: the data directories of the first release.
//   - stats.go, logging.go, futures.go are helpers; simulation.go replaces disk and network.
//
// DESIGN.md in this directory has the flows and the reasons.
package raftnode
