package browser

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// Dark shows pages as to a user who prefers dark colours, or light ones if on is false.
func (p *Page) Dark(on bool) {
	p.t.Helper()
	scheme := &emulation.MediaFeature{Name: "prefers-color-scheme", Value: "light"}
	if on {
		scheme.Value = "dark"
	}
	p.Do(command(emulation.SetEmulatedMedia,
		emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{scheme}}))
}

// Scripts allows pages to run scripts, or not, from the next page on. Evaluate works either way,
// WaitText only with scripts.
func (p *Page) Scripts(on bool) {
	p.t.Helper()
	p.Do(command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !on}))
}

// Activate brings the tab to the front. A hidden page receives no live updates.
func (p *Page) Activate() {
	p.t.Helper()
	p.Do(command(page.BringToFront, cdp.Empty{}))
}

// Script returns an action that evaluates a Boolean expression.
func (p *Page) Script(expression string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Run(ctx, chromedp.Evaluate[bool](expression))
		return err
	})
}

// SendToken adds a token to all requests of the tab, as a reverse proxy with its own login may.
func (p *Page) SendToken(token string) {
	p.t.Helper()
	headers := network.Headers{"Authorization": "Bearer " + token}
	p.Do(command(network.SetExtraHTTPHeaders, network.SetExtraHTTPHeadersParams{Headers: headers}))
}

func command[P, R any](c cdp.Command[P, R], params P) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, c, params)
		return err
	})
}

// Sideways returns the elements that make the page wider than a window of this width, so that it
// scrolls sideways.
func (p *Page) Sideways(width int64) []string {
	p.t.Helper()
	p.Do(chromedp.EmulateViewport(width, windowHeight))
	return Get(p, chromedp.Evaluate[[]string](`(() => {
		const root = document.documentElement
		if (root.scrollWidth <= root.clientWidth) return []
		const scrolls = e => e && (/auto|scroll|hidden/.test(getComputedStyle(e).overflowX) || scrolls(e.parentElement))
		return [...document.body.querySelectorAll('*')]
			.filter(e => e.getBoundingClientRect().right > root.clientWidth + 1 && !scrolls(e.parentElement))
			.map(e => Math.round(e.getBoundingClientRect().right) + ' px: ' + e.outerHTML.slice(0, 200))
			.concat(root.scrollWidth + ' px in all')
	})()`))
}

// axeFile is axe-core in the cache folder, where scripts/setup --tests puts it.
const axeFile = "axe-core-4.12.1.min.js"

// Axe finds what keeps people from using a page: https://github.com/dequelabs/axe-core.
type Axe struct{ script string }

// LoadAxe reads axe-core from the cache folder; see package testtool for machines without it.
func LoadAxe(t testing.TB) Axe {
	t.Helper()
	dir, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile(testtool.File(t, filepath.Join(dir, axeFile)))
	if err != nil {
		t.Fatal(err)
	}
	return Axe{string(script)}
}

// Findings returns what axe finds on the page, in light and in dark colours.
func (a Axe) Findings(p *Page) []string {
	p.t.Helper()
	p.Do(chromedp.Evaluate[chromedp.Void](a.script))
	find := func(rules string) []string {
		return Get(p, chromedp.Evaluate[[]string](`axe.run(document, {resultTypes: ['violations']`+rules+`})
			.then(r => r.violations.flatMap(v => v.nodes.map(n =>
				v.id + ': ' + n.html.slice(0, 200) + ': ' + n.failureSummary)))`, chromedp.EvalAwaitPromise))
	}
	all := find(``)
	p.Dark(true)
	defer p.Dark(false)
	return append(all, find(`, runOnly: ['color-contrast', 'link-in-text-block']`)...)
}
