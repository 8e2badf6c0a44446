package virtual

// hostFault is a fault of the oracle's victim.
type hostFault struct {
	name string
	// fatal is set if no process survives it.
	fatal bool
	// harmless is set if the worker keeps its session, so that no timeout applies.
	harmless bool
	// dropsInbound is set if it drops the leader's messages.
	dropsInbound bool
	inject       func(o *oracle) (repair func())
}

var hostFaults = []hostFault{
	{name: "dropped", dropsInbound: true, inject: (*oracle).unplug},
	{name: "dropped inbound", dropsInbound: true, inject: func(o *oracle) func() {
		o.cutInbound(true)
		return o.links.heal
	}},
	{name: "dropped outbound", inject: func(o *oracle) func() {
		for _, m := range o.c.all() {
			o.links.setCut(o.victim.addr, m.id, true)
		}
		return o.links.heal
	}},
	{name: "rejected", harmless: true, inject: (*oracle).reject},
	{name: "reset", dropsInbound: true, inject: func(o *oracle) func() {
		accept, plug := o.reject(), o.unplug()
		o.mu.Lock()
		defer o.mu.Unlock()
		for _, w := range o.wires {
			if w.toWorker.to == o.victim.addr {
				w.reset()
			}
		}
		return func() { accept(); plug() }
	}},
	{name: "paused", inject: func(o *oracle) func() {
		o.links.change(func() { o.links.frozen[o.victim.addr] = true })
		return func() { o.links.change(func() { clear(o.links.frozen) }) }
	}},
	{name: crash, fatal: true, inject: (*oracle).killVictim},
	{name: "reboot", fatal: true, dropsInbound: true, inject: func(o *oracle) func() {
		o.victim.reaper.powerLost.Store(true)
		plug, start := o.unplug(), o.killVictim()
		return func() { plug(); start() }
	}},
	{name: "no quorum", inject: func(o *oracle) func() {
		leader := o.c.leader()
		for _, m := range o.c.all() {
			if m != leader {
				m.crash()
			}
		}
		return o.c.repair
	}},
}

// crash is SIGKILL of the worker, which its reaper survives.
const crash = "crash"

func (o *oracle) cutInbound(cut bool) {
	for _, m := range o.c.all() {
		o.links.setCut(m.id, o.victim.addr, cut)
	}
}

func (o *oracle) unplug() (repair func()) {
	o.cut(o.victim.addr, true, o.c.all()...)
	return o.links.heal
}

func (o *oracle) reject() (repair func()) {
	o.links.change(func() { o.links.rejecting = o.victim.addr })
	return func() { o.links.change(func() { o.links.rejecting = "" }) }
}

func (o *oracle) killVictim() (restart func()) {
	o.victim.kill()
	return func() { o.startWorker(o.victim.id, 2, o.victim.addr) }
}
