// Package login serves /login/ and /logout/ of a master's pages. A person shows a token, or comes from a
// provider of OpenID Connect that knows them, and gets a session: a signed text that every master
// accepts until the logout (package access). Who may see what is decided there.
package login
