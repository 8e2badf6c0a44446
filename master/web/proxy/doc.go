// Package proxy serves the pages of applications' drivers and of workers through the port of a
// master, so that a browser needs no other port of the cluster.
//
// What comes through it is written by users' programs and would have the origin of the master's own
// pages, so it could press their buttons. Every answer therefore has the header
// Content-Security-Policy: sandbox, which gives a page an origin of its own. Three things follow:
//
//   - Requests that such a page makes are cross-origin requests without the session. They are allowed
//     below /t/TICKET/proxy/ID/, which is reached by a redirect from /proxy/ID/. A ticket alone opens
//     only the assets of one application or worker (assets.go), so a URL can be shared. Pages and data
//     need a user who may read them (authorize.go). Each page therefore contains a pass, which page.js
//     adds to its requests. The key that signs a ticket is part of the replicated state, since behind a
//     load balancer the page and its data may come from different masters.
//   - The page has no localStorage, which Spark's scripts use without asking. page.js, put at the
//     start of every HTML page, supplies one that lasts as long as the page.
//   - Forms and links to the master's pages work, but their requests do not pass for ours.
//
// The same path and ticket lead to a History Server once the application has completed (history.go).
//
// Only GET and HEAD pass, and no path of Spark's pages that kills something. Neither the cookies
// nor the credentials of users go to the programs, and only harmless headers come back. A cluster-mode
// driver is sent the token of its own UI (package uifilter). Only the machine is dialled
// from which an application's driver has registered, since the driver may name any address as that
// of its pages.
package proxy
