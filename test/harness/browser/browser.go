package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// timeout limits every step, also on a busy machine.
const timeout = 2 * time.Minute

const windowWidth, windowHeight = 1280, 900

// Browser is a running browser. Its pages share cookies.
type Browser struct {
	t   testing.TB
	ctx context.Context
}

// Start starts a browser, which ends with the test.
func Start(t testing.TB) *Browser {
	t.Helper()
	path := testtool.Path(t, "chromium", "google-chrome", "google-chrome-stable", "chromium-browser")
	options := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]), chromedp.ExecPath(path),
		chromedp.WindowSize(windowWidth, windowHeight))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium refuses to run as root with its sandbox
	}
	allocator, end := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(end)
	ctx, cancel := chromedp.NewContext(allocator)
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start %s: %v", path, err)
	}
	return &Browser{t: t, ctx: ctx}
}

// In returns the same browser for a subtest, with which its pages end.
func (b *Browser) In(t testing.TB) *Browser { return &Browser{t, b.ctx} }

// Page is a tab of the browser. Its methods end the test if they fail. They must not be called by
// several goroutines at once.
type Page struct {
	t     testing.TB
	ctx   context.Context
	close func()

	mu       sync.Mutex
	problems []string
}

// Open opens a URL in a new tab and waits until it is loaded.
func (b *Browser) Open(url string) *Page {
	b.t.Helper()
	p := &Page{t: b.t}
	ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithListener(p.record))
	b.t.Cleanup(cancel)
	p.ctx, p.close = ctx, cancel
	if err := chromedp.Do(ctx); err != nil { // opens the tab, which would end with a shorter context
		b.t.Fatalf("open a tab: %v", err)
	}
	p.Do(chromedp.Navigate(url))
	return p
}

// Close closes the tab, which otherwise ends with the browser.
func (p *Page) Close() { p.close() }

// Do runs actions of package chromedp that return nothing, such as Navigate, Click and SendKeys.
func (p *Page) Do(actions ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		p.t.Fatalf("%v\nthe browser reported %q", err, p.Problems())
	}
}

// Follow runs actions that lead to another page, such as a click on a submit button, and waits
// until it is loaded. Before that, queries find the previous page, and Navigate may be aborted.
func (p *Page) Follow(actions ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	p.Do(chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.RunResponse(ctx, actions...)
		return err
	}))
}

// Get runs an action that returns a value, such as chromedp.Title() or chromedp.Evaluate.
func Get[T any](p *Page, action chromedp.Action[T]) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	value, err := chromedp.Run(ctx, action)
	if err != nil {
		p.t.Fatalf("%v\nthe browser reported %q", err, p.Problems())
	}
	return value
}

// Text returns the visible text of the first element that a CSS selector finds. It waits for the
// element.
func (p *Page) Text(selector string) string {
	p.t.Helper()
	return Get(p, chromedp.Text(chromedp.CSS(selector)))
}

// WaitText waits until an element that the CSS selector finds contains a text. The tab may load another
// page meanwhile.
func (p *Page) WaitText(selector, text string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	args, err := json.Marshal([]string{selector, text})
	if err != nil {
		p.t.Fatal(err)
	}
	const found = `((selector, text) =>
		[...document.querySelectorAll(selector)].some(e => e.textContent.includes(text)))`
	for {
		ok, err := chromedp.Run(ctx, chromedp.Evaluate[bool](found+`(...`+string(args)+`)`))
		if ok {
			return
		}
		if !delay.For(ctx, 50*time.Millisecond) {
			is := Get(p, chromedp.Evaluate[string](`location.href + ' has ' + document.body.innerText.slice(0, 2000)`))
			p.t.Fatalf("%q was not in %s within %v (%v)\n%s\nthe browser reported %q", text, selector, timeout, err, is,
				p.Problems())
		}
	}
}

// Screenshot writes the whole page to a PNG file, to look at.
func (p *Page) Screenshot(path string) {
	p.t.Helper()
	if err := os.WriteFile(path, Get(p, chromedp.FullScreenshot(100)), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// Problems returns what the browser has reported so far.
func (p *Page) Problems() []string {
	// Events arrive in order, so those of the past precede this answer. Without one the tab has gone.
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	_, _ = chromedp.Run(ctx, chromedp.Evaluate[int]("0"))
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.problems)
}

// TakeProblems returns what the browser has reported since the last call.
func (p *Page) TakeProblems() []string {
	all := p.Problems()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = p.problems[len(all):]
	return all
}

// CheckProblems reports an error if the browser has reported anything.
func (p *Page) CheckProblems() {
	p.t.Helper()
	for _, problem := range p.Problems() {
		p.t.Errorf("the browser reports: %s", problem)
	}
}

// record keeps warnings and errors of the browser's log and of scripts.
func (p *Page) record(event any) {
	var problem string
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		d := e.ExceptionDetails
		problem = d.Text
		if d.Exception != nil {
			problem += " " + d.Exception.Description
		}
		problem = fmt.Sprintf("exception: %s (%s:%d)", problem, d.URL, d.LineNumber+1)
	case *runtime.EventConsoleAPICalled:
		if e.Type != runtime.ConsoleAPICalledTypeError && e.Type != runtime.ConsoleAPICalledTypeWarning {
			return
		}
		problem = fmt.Sprintf("console.%s:", e.Type)
		for _, a := range e.Args {
			problem += " " + string(a.Value) + a.Description
		}
	case *log.EventEntryAdded:
		if e.Entry.Level != log.EntryLevelError && e.Entry.Level != log.EntryLevelWarning {
			return
		}
		problem = fmt.Sprintf("%s: %s (%s)", e.Entry.Source, e.Entry.Text, e.Entry.URL)
	default:
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = append(p.problems, problem)
}
