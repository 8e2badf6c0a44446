// Package browser opens pages in a headless Chromium for tests, and records what the browser
// reports about them: exceptions and errors of scripts, violations of the content security policy,
// and resources that could not be loaded.
//
//	b := browser.Start(t)
//	p := b.Open(master.Web() + "/")
//	p.WaitText("h1", "Firesteel")
//	p.Follow(chromedp.Click(chromedp.CSS("#apps a")))
//	p.CheckProblems()
//
// It uses the chromium or google-chrome of the machine; see package testtool for machines without.
package browser
