package raftnode

import (
	"encoding/binary"
	"hash/crc32"
	"strconv"

	"github.com/hashicorp/raft"
)

// EntryChecksum returns the checksum of the term and the content of a log entry, if the log has it.
func (n *Node) EntryChecksum(index uint64) (sum uint32, found bool) {
	var entry raft.Log
	if n.isOpen() != nil || n.logs.GetLog(index, &entry) != nil {
		return 0, false
	}
	term := binary.BigEndian.AppendUint64(nil, entry.Term)
	return crc32.Update(crc32.ChecksumIEEE(term), crc32.IEEETable, entry.Data), true
}

// LacksEntry reports whether the log ends before an index, or has an entry with another checksum there. For a
// committed entry and a current leader, that means that the members have lost data.
//
// Nothing is known of an index that a snapshot covers: the log may retain uncommitted entries there.
func (n *Node) LacksEntry(index uint64, checksum uint32) bool {
	if index > n.raft.LastIndex() {
		return true
	}
	sum, found := n.EntryChecksum(index)
	if !found || sum == checksum {
		return false
	}
	snapshot, err := strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64)
	return err == nil && index > snapshot
}
