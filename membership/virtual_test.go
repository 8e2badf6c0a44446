package membership

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/hashicorp/memberlist"
)

// TestProfilesInVirtualTime checks the times that hint and detection compute against whole pools of
// members in virtual time: silent failures are suspected and detected at these times, and no other
// member counts as failed. FIRESTEEL_LONG=1 takes pools of 1,000 members, which need a minute each.
func TestProfilesInVirtualTime(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	n := 150
	if os.Getenv("FIRESTEEL_LONG") != "" {
		n = 1000
	}
	for _, p := range []Profile{ProfileNormal, ProfileFast, ProfileWAN} {
		t.Run(p.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { detection(t, p, n) })
		})
	}
}

// firstProbe is the number of probe intervals after which half of all failed members have been
// probed: every member probes one other in each interval, so a member is probed once in each on
// average, and not at all in k of them with probability e^-k.
const firstProbe = 0.7

// hint computes the median time from a silent failure until the first probe is not answered.
func (p Profile) hint() time.Duration {
	return time.Duration(firstProbe*float64(p.ProbeInterval)) + p.ProbeTimeout
}

// detection computes the median time from the silent failure of one of so many members until the
// first of them detects it: the member is probed, the probe fails after a whole interval, and the
// member does not refute the suspicion within the suspicion time. That is the shortest one, since
// other members confirm the suspicion.
func (p Profile) detection(members int) time.Duration {
	return time.Duration(firstProbe*float64(p.ProbeInterval)) + p.ProbeInterval + p.suspicion(members)
}

// suspicion returns the shortest suspicion time among so many members, as the library computes it.
func (p Profile) suspicion(members int) time.Duration {
	scale := math.Max(1, math.Log10(math.Max(1, float64(members))))
	return time.Duration(p.SuspicionMult) * time.Duration(scale*1000) * p.ProbeInterval / 1000
}

const silentDeaths = 9

func detection(t *testing.T, p Profile, n int) {
	w := newNetwork(t, p, n)
	time.Sleep(2 * p.ProbeInterval)
	began := time.Now()
	w.kill(silentDeaths)
	latest := 14*p.ProbeInterval + time.Duration(p.SuspicionMaxMult)*p.suspicion(n) // all but one in a million
	for deaths := 0; time.Since(began) < latest && deaths < silentDeaths; deaths, _ = w.known() {
		time.Sleep(10 * time.Millisecond)
	}
	hint, known := w.median(began)
	step := p.ProbeInterval
	if want := p.hint(); hint < p.ProbeTimeout || hint > want+4*step {
		t.Errorf("the median of the first hints came after %s, computed %s", hint, want)
	}
	if want := p.detection(n); known < p.suspicion(n) || known > want+4*step {
		t.Errorf("the median of the deaths was known after %s, computed %s", known, want)
	}
	if deaths, wrong := w.known(); deaths != silentDeaths || wrong > 0 {
		t.Errorf("%d of %d deaths are known; %d of the living were taken for dead", deaths, silentDeaths, wrong)
	}
	t.Logf("%s, %d members: first hint %s (computed %s), first to know %s (computed %s), medians of %d", p.Name, n,
		hint.Round(time.Millisecond), p.hint(), known.Round(time.Millisecond), p.detection(n), silentDeaths)
	w.close()
}

// network is a pool of members over a network of 1 ms without loss.
type network struct {
	t       *testing.T
	members []*memberlist.Memberlist

	mu         sync.Mutex
	transports map[string]*memberTransport // by address
	dead       map[string]bool             // by name
	hinted     map[string]time.Time
	gone       map[string]time.Time
	wrong      int
}

const latency = time.Millisecond

func newNetwork(t *testing.T, p Profile, n int) *network {
	w := &network{
		t:          t,
		transports: map[string]*memberTransport{},
		dead:       map[string]bool{},
		hinted:     map[string]time.Time{},
		gone:       map[string]time.Time{},
	}
	for i := range n {
		cfg := Config{BindAddr: "127.0.0.1", Profile: p, Meta: Meta{ID: fmt.Sprint(i), Role: RoleWorker},
			Logger: slog.New(slog.DiscardHandler)}
		cfg.setDefaults()
		conf := cfg.library()
		conf.BindPort, conf.AdvertiseAddr, conf.AdvertisePort = 10000+i, "127.0.0.1", 10000+i
		conf.Events, conf.DisableTcpPingsForNode = watcher{w, conf.Name}, w.hint
		l := &memberTransport{network: w, addr: net.JoinHostPort("127.0.0.1", strconv.Itoa(10000+i)),
			packets: make(chan *memberlist.Packet, 4096), streams: make(chan net.Conn, 4096)}
		w.transports[l.addr], conf.Transport = l, l
		m, err := memberlist.Create(conf)
		if err != nil {
			t.Fatal(err)
		}
		w.members = append(w.members, m)
		time.Sleep(p.ProbeInterval / time.Duration(n)) // so that they do not all probe at one instant
	}
	// All members know each other at once: the first knows all after one round, the others after
	// another. The messages that they still have to send then contain nothing new, and are dropped.
	for range 2 {
		for _, m := range w.members[1:] {
			if _, err := m.Join([]string{"127.0.0.1:10000"}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // the first has processed it: it refuses many at once
		}
	}
	for _, m := range w.members {
		if m.NumMembers() != n {
			t.Fatalf("%s knows %d members", m.LocalNode().Name, m.NumMembers())
		}
		queue := reflect.ValueOf(m).Elem().FieldByName("broadcasts")
		(*memberlist.TransmitLimitedQueue)(unsafe.Pointer(queue.Pointer())).Reset()
	}
	return w
}

// kill silences members: their packets are dropped.
func (w *network) kill(count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range count {
		m := w.members[(i+1)*len(w.members)/(count+1)]
		w.dead[m.LocalNode().Name] = true
		w.transports[m.LocalNode().Address()].cut = true
	}
}

// known returns how many failures were detected, and how often a live member counted as failed.
func (w *network) known() (deaths, wrong int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.gone), w.wrong
}

// median returns the median times after which failures were first suspected and detected.
func (w *network) median(began time.Time) (hint, known time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	middle := func(times map[string]time.Time) time.Duration {
		var all []time.Duration
		for _, at := range times {
			all = append(all, at.Sub(began))
		}
		if len(all) == 0 {
			return 0
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	return middle(w.hinted), middle(w.gone)
}

func (w *network) hint(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, ok := w.hinted[name]; !ok && w.dead[name] {
		w.hinted[name] = time.Now()
	}
	return false
}

func (w *network) close() {
	for _, m := range w.members {
		_ = m.Shutdown()
	}
	time.Sleep(time.Minute) // for time-outs of requests that have begun
}

// watcher records the events of one member. A member that is cut off sees all others fail, which
// does not count.
type watcher struct {
	w    *network
	name string
}

func (watcher) NotifyJoin(*memberlist.Node)   {}
func (watcher) NotifyUpdate(*memberlist.Node) {}
func (x watcher) NotifyLeave(n *memberlist.Node) {
	x.w.mu.Lock()
	defer x.w.mu.Unlock()
	if x.w.dead[x.name] {
		return
	}
	if !x.w.dead[n.Name] {
		x.w.wrong++
	} else if _, ok := x.w.gone[n.Name]; !ok {
		x.w.gone[n.Name] = time.Now()
	}
}

// memberTransport is a member's connection to the network.
type memberTransport struct {
	network *network
	addr    string
	packets chan *memberlist.Packet
	streams chan net.Conn
	cut     bool // guarded by network.mu
}

var _ memberlist.Transport = (*memberTransport)(nil)

func (l *memberTransport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	return net.ParseIP(ip), port, nil
}

func (l *memberTransport) PacketCh() <-chan *memberlist.Packet { return l.packets }
func (l *memberTransport) StreamCh() <-chan net.Conn           { return l.streams }
func (l *memberTransport) Shutdown() error                     { return nil }

// to returns the transport of an address, if neither end is cut.
func (l *memberTransport) to(addr string) (*memberTransport, bool) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	o, ok := l.network.transports[addr]
	return o, ok && !o.cut && !l.cut
}

func (l *memberTransport) WriteTo(b []byte, addr string) (time.Time, error) {
	at := time.Now()
	if o, ok := l.to(addr); ok {
		from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port(l.addr)}
		p := &memberlist.Packet{Buf: slices.Clone(b), From: from}
		time.AfterFunc(latency, func() {
			p.Timestamp = time.Now()
			select {
			case o.packets <- p:
			default: // as a full socket does
			}
		})
	}
	return at, nil
}

func (l *memberTransport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	o, ok := l.to(addr)
	if !ok {
		time.Sleep(timeout)
		return nil, errors.New("i/o timeout")
	}
	ours, theirs := net.Pipe()
	o.streams <- theirs
	return ours, nil
}

func port(addr string) int {
	_, p, _ := net.SplitHostPort(addr)
	n, _ := strconv.Atoi(p)
	return n
}
