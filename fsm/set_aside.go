package fsm

// SettingAside returns the state in which some live applications and drivers cannot be seen, for planning. It reads
// none of their fields but the IDs, so they may be corrupt. They keep their capacity, and Live still reports them.
func (s *State) SettingAside(ids map[string]bool) *State {
	t := s.begin()
	isAside := func(record any) bool {
		switch r := record.(type) {
		case *App:
			return ids[r.ID]
		case *Driver:
			return ids[r.ID]
		}
		return ids[record.(*Executor).AppID]
	}
	for _, index := range []*edit[*App]{&t.apps, &t.wantingApps} {
		deleteFunc(index, isAside)
	}
	for _, index := range []*edit[*Driver]{&t.drivers, &t.waitingDrivers, &t.queuedDrivers, &t.fencedDrivers,
		&t.driversOn} {
		deleteFunc(index, isAside)
	}
	deleteFunc(&t.executorsOn, isAside)
	deleteFunc(&t.queues.requests, isAside)
	t.wantedShapes = editOf(newTree[*wanted]())
	for _, a := range list(&t.wantingApps, nil) {
		t.countWants(a, 1)
	}
	t.aside = ids
	return t.commit()
}

// deleteFunc deletes the entries of an index whose values meet a condition.
func deleteFunc[T any](e *edit[T], condition func(any) bool) {
	it := e.tree.sorted().ascending(nil)
	for key, v, ok := it.Next(); ok; key, v, ok = it.Next() {
		if condition(v) {
			e.Delete(key)
		}
	}
}
