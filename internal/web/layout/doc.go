// Package layout has what all HTML pages of masters and workers share: the frame with its head and
// foot, the style, the script, how numbers and times are written, and the security headers. It
// knows nothing of a cluster.
//
// A package adds pages with templates of its own:
//
//	//go:embed templates
//	var files embed.FS
//
//	var pages = layout.MustParse(files, "templates/*.html") // all functions of functions.go, all of partials.html
//
//	func serve(w http.ResponseWriter, r *http.Request) {
//		main, err := layout.Render(pages, "hello", model{...})
//		...
//		layout.Write(w, http.StatusOK, layout.Frame{Root: layout.Root(r), Title: "Hello", Main: main})
//	}
//
// On a master ui.Server.Write does the last step and fills the frame: the cluster's name, the
// links to all pages, who leads. Static must be served at /static/ on the same port.
//
// Rules for templates. Links are relative: {{.Root}}app/?appId={{.ID}}, so that pages work below
// any prefix. The Content-Security-Policy forbids inline style and script: a bar is a class
// ({{bar .Used .All}}), and what the script does is asked for by attributes:
//
//	<a href="PAGE" data-dialog="ID">     opens <dialog id="ID">; without script the page asks
//	<button data-copy="ID" class="js">   copies the text of an element, or of the one before it
//	<section id="ID" data-swap>          links in it that begin with "?" replace only this element
//	<form data-for="ID">                 so does each change of this form
//
// static/session.js adds the login session to links and forms. Scripts send requests through it.
//
// A page whose Frame.Live names a stream of events is kept up to date, see master/web/ui/live.go. A log
// page has <pre id="text" data-log="URL of /log/ with its parameters" data-end="offset after the
// text">, and may have <form id="search"> with <output id="hits">, and the check boxes #follow and
// #wrap.
//
// static/idiomorph.min.js is Idiomorph 0.8.0 (https://github.com/bigskysoftware/idiomorph, 0BSD).
package layout
