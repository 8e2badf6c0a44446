// Package ui serves a master's HTML pages on port 8080, from the replicated state, on the leader and
// on followers alike, also while no master leads.
//
// A page is a function of pages.go that returns parts: a template and its data for each element of
// the page. A part with an id is kept up to date by Server-Sent Events (live.go) while the page is
// open. All pages work without scripts.
//
// The frame around the pages, the style and the script are those of package internal/web/layout; the JSON
// documents and the forms are those of package web.
package ui
