package fsm

import (
	"iter"
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// recordKind describes one kind of the records in a snapshot.
type recordKind struct {
	code   byte   // stored, and never reused
	name   string // of one record, for Salvage
	plural string // for RecordSize
	// each returns the records of a state in a fixed order.
	each func(*State) iter.Seq[any]
	// restore decodes a record, and adds it with its index entries.
	restore func(t *txn, body []byte) error
	// invariants are part of State.Invariants.
	invariants []func(*State) []error
	// transient records serve only requests that are under way.
	transient bool
}

// recordRequest is the code of remembered requests, which depend on each other.
const recordRequest = 8

// recordKinds lists all kinds in the order of a snapshot, on which digests depend.
var recordKinds = []recordKind{
	newKind(2, "worker", "workers", func(s *State) iter.Seq[*Worker] { return all(s.workers) }, (*txn).restoreWorker,
		(*State).checkWorkers, (*State).checkPools),
	newKind(3, "application", "apps", func(s *State) iter.Seq[*App] { return all(s.apps) }, (*txn).restoreApp,
		(*State).checkApps, (*State).checkTaskApp),
	newKind(4, "executor of application", "executors", func(s *State) iter.Seq[*Executor] { return all(s.executors) },
		(*txn).restoreExecutor),
	newKind(5, "driver", "drivers", func(s *State) iter.Seq[*Driver] { return all(s.drivers) }, (*txn).restoreDriver,
		(*State).checkDrivers),
	newKind(6, "completed application", "completed apps",
		func(s *State) iter.Seq[*CompletedApp] { return all(s.completedApps) }, (*txn).restoreCompletedApp),
	newKind(7, "completed driver", "completed drivers",
		func(s *State) iter.Seq[*Driver] { return all(s.completedDrivers) }, (*txn).restoreCompletedDriver),
	transient(newKind(recordRequest, "request", "requests", (*State).rememberedRequests, (*txn).restoreRequest)),
	transient(newKind(70, "idempotency key", "idempotency keys",
		func(s *State) iter.Seq[*KeyedRequest] { return all(s.keyed.byExpiry) },
		func(t *txn, r *KeyedRequest) error { return t.keyed.restore(r) })),
	transient(newKind(10, "piece of a restore", "a restore that has begun", (*State).stagedPieces,
		func(t *txn, p *stagedPiece) error { t.staged = t.staged.add(p.ID, p.Data); return nil })),
	newKind(9, "key of a submission", "driver keys",
		func(s *State) iter.Seq[*submissionKey] { return all(s.keysByExpiry) }, (*txn).restoreKey),
	newKind(40, "usage record", "usage records", (*State).usageRecords, (*txn).restoreUsage, (*State).checkLedger),
	newKind(11, "event", "events", historyEntries[history.Event],
		func(t *txn, e *history.Event) error { return t.history.RestoreEvent(e) }),
	newKind(12, "audit entry", "audit trail", historyEntries[history.AuditEntry],
		func(t *txn, e *history.AuditEntry) error { return t.history.RestoreAudit(e) }),
	newKind(13, "failover", "failovers", historyEntries[history.Failover],
		func(t *txn, f *history.Failover) error { return t.history.RestoreFailover(f) }),
	newKind(60, "schedule", "schedules", func(s *State) iter.Seq[*Schedule] { return all(s.schedules) },
		(*txn).readSchedule, (*State).checkSchedules),
	newKind(61, "webhook", "webhooks", func(s *State) iter.Seq[*Webhook] { return all(s.webhooks) },
		(*txn).readWebhook),
	newKind(62, "message of webhook", "messages of webhooks",
		func(s *State) iter.Seq[*Notice] { return all(s.notices) }, (*txn).readNotice),
	newKind(14, "token", "tokens", func(s *State) iter.Seq[*Token] { return all(s.tokens) }, (*txn).restoreToken,
		(*State).checkAccess),
	newKind(15, "revoked certificate", "revoked certificates",
		func(s *State) iter.Seq[*RevokedCertificate] { return all(s.revoked) }, (*txn).restoreRevoked),
	newKind(16, "logouts of user", "logouts", func(s *State) iter.Seq[*Logouts] { return all(s.logouts) },
		(*txn).restoreLogouts, (*State).checkLogouts),
	newKind(30, "user", "users", func(s *State) iter.Seq[*User] { return all(s.users) }, (*txn).restoreUser,
		(*State).checkUsers),
	newKind(50, "secret", "secrets", func(s *State) iter.Seq[*Secret] { return all(s.secrets) }, (*txn).restoreSecret,
		(*State).checkSecrets),
	newKind(80, "team catalog", "team catalogs", func(s *State) iter.Seq[*Catalog] { return all(s.catalogs) },
		(*txn).restoreCatalog, (*State).checkCatalogs),
}

// newKind returns the kind of the records of type T.
func newKind[T any](code byte, name, plural string, each func(*State) iter.Seq[*T], add func(*txn, *T) error,
	invariants ...func(*State) []error) recordKind {
	return recordKind{code: code, name: name, plural: plural, invariants: invariants,
		each: func(s *State) iter.Seq[any] {
			return func(yield func(any) bool) { each(s)(func(record *T) bool { return yield(record) }) }
		},
		restore: func(t *txn, body []byte) error {
			record := new(T)
			if err := unmarshal(body, record); err != nil {
				return err
			}
			return add(t, record)
		},
	}
}

func transient(k recordKind) recordKind {
	k.transient = true
	return k
}

// kindOf returns the kind with a code, or the zero value.
func kindOf(code byte) recordKind {
	if i := slices.IndexFunc(recordKinds, func(k recordKind) bool { return k.code == code }); i >= 0 {
		return recordKinds[i]
	}
	return recordKind{}
}

// RecordKinds returns the names of all kinds of records in a snapshot.
func RecordKinds() (names []string) {
	for _, kind := range recordKinds {
		names = append(names, kind.name)
	}
	return names
}
