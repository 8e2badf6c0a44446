package docs_test

import (
	"bytes"
	"encoding/hex"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

const protocol = "docs/internals/spark-protocol.md"

// received hands on what an endpoint is sent.
type received chan messages.Message

func (r received) Receive(_ *rpcenv.Peer, m messages.Message) { r <- m }
func (r received) ReceiveAndReply(*rpcenv.Peer, messages.Message) (messages.Message, error) {
	return &messages.Boolean{}, nil
}

// TestAnnotatedBytes plays the documented bytes of a Spark worker to our own RPC environment: it
// must give the answer that Spark's Master gave, byte for byte, and understand the registration.
func TestAnnotatedBytes(t *testing.T) {
	t.Parallel()
	frames := annotated(t)
	if len(frames) != 3 {
		t.Fatalf("%d frames are annotated, want a question, its answer and a registration", len(frames))
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	came := make(received, 1)
	env := rpcenv.New(rpcenv.Config{Address: wire.Address{Host: "127.0.0.1", Port: 7077},
		Endpoints: map[string]rpcenv.Endpoint{"Master": came}})
	env.Serve(ln)
	defer env.Close()
	conn, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(30 * time.Second)) // a net.TCPConn that is open takes one

	if _, err := conn.Write(frames[0]); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, len(frames[1]))
	if _, err := io.ReadFull(conn, answer); err != nil || !bytes.Equal(answer, frames[1]) {
		t.Errorf("the answer is %x (%v), want %x", answer, err, frames[1])
	}
	if _, err := conn.Write(frames[2]); err != nil {
		t.Fatal(err)
	}
	w, ok := (<-came).(*messages.RegisterWorker)
	if !ok || w.ID != "worker-20261217121133-127.0.0.1-7078" || w.Cores != 4 || w.MemoryMB != 3072 ||
		w.Worker.Name != "Worker" {
		t.Errorf("got %+v", w)
	}
}

// annotated reads the frames of the section "Annotated bytes". A line has bytes in hex, texts in
// quotes that stand for their bytes, and a note behind a semicolon. A frame begins with its length.
func annotated(t *testing.T) (frames [][]byte) {
	t.Helper()
	_, section, _ := strings.Cut(read(t, protocol), "\n## Annotated bytes\n")
	section, _, _ = strings.Cut(section, "\n## ")
	token := regexp.MustCompile(`"([^"]*)"|[0-9a-f]{2}`)
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "    ") {
			continue
		}
		data, note, _ := strings.Cut(line, " ; ")
		if strings.HasPrefix(note, "length of the frame") {
			frames = append(frames, nil)
		}
		for _, m := range token.FindAllStringSubmatch(data, -1) {
			part := []byte(m[1])
			if m[0][0] != '"' {
				part, _ = hex.DecodeString(m[0]) // two hex digits
			}
			frames[len(frames)-1] = append(frames[len(frames)-1], part...)
		}
	}
	return frames
}

// TestMessageTables holds the tables of messages and descriptions against the classes of the
// released jars: no message is missing, and each has exactly the documented fields.
func TestMessageTables(t *testing.T) {
	t.Parallel()
	table, ok := releases.ForBuild("4.3/2.13")
	if !ok {
		t.Fatal("no table of 4.3")
	}
	const deploy, message = "org.apache.spark.deploy.", "org.apache.spark.deploy.DeployMessages$"
	text := read(t, protocol)
	row := regexp.MustCompile("(?m)^\\| `([A-Z][A-Za-z]+\\$?)` \\|(.*)$")
	quoted := regexp.MustCompile("`([^`]+)`")
	checked := map[string]bool{}
	for _, m := range row.FindAllStringSubmatch(text, -1) {
		var class *javaser.ClassDesc
		var fields string
		var err error
		switch cells := strings.Split(m[2], "|"); len(cells) { // what is behind the last bar counts
		case 5: // from, how, fields, meaning
			class, err = table.Class(message + m[1])
			fields = cells[2]
		case 2: // fields
			class, err = table.Class(deploy + m[1])
			fields = cells[0]
		default:
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", m[1], err)
			continue
		}
		checked[m[1]] = true
		var documented, real []string
		for _, f := range quoted.FindAllStringSubmatch(fields, -1) {
			documented = append(documented, f[1])
		}
		for _, f := range class.Fields {
			real = append(real, f.Name)
		}
		slices.Sort(documented)
		slices.Sort(real)
		if !slices.Equal(documented, real) {
			t.Errorf("%s has the fields %v, documented are %v", m[1], real, documented)
		}
	}
	for _, name := range table.Names() {
		if short, ok := strings.CutPrefix(name, message); ok && !strings.Contains(text, "`"+short+"`") {
			t.Errorf("%s is not documented", short)
		}
	}
	if len(checked) < 40 {
		t.Errorf("only %d rows were checked: %v", len(checked), slices.Sorted(maps.Keys(checked)))
	}
}
