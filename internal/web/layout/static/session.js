// The login session of a browser. It is kept in local storage, which belongs to one port, whereas a cookie would also go
// to the applications of other users on the same host. rpc/access/browser.go has the ways in which it is sent.
// This script runs before a page is shown.
const firesteelSession = (() => {
  'use strict'
  const root = new URL('..', document.currentScript.src)
  const key = 'firesteel_session ' + root.pathname // a reverse proxy may serve several clusters
  const stored = () => {
    try {
      return localStorage.getItem(key)
    } catch {
      return null // the browser blocks site data
    }
  }
  const session = stored()
  let leaving = false // whether a navigation has begun, which another one would cancel

  const addField = (form, name, value) => {
    form.querySelector(`input[name=${name}]`)?.remove()
    form.prepend(Object.assign(document.createElement('input'), { type: 'hidden', name, value }))
  }

  // open loads a page with a session.
  const open = (url, text) => {
    const form = Object.assign(document.createElement('form'), { method: 'post', action: url, hidden: true })
    addField(form, 'firesteel_open', text)
    document.body.append(form)
    form.submit()
  }

  // ended replaces the page with the login, which leads back to it.
  const ended = () => {
    if (leaving) return
    leaving = true
    document.body.replaceChildren()
    const next = location.pathname.slice(root.pathname.length) + location.search
    location.replace(new URL('login/?' + new URLSearchParams({ next, ended: '' }), root))
  }

  const send = (url, options, text) => fetch(url, { ...options, headers: text ? { 'X-Firesteel-Session': text } : {} })

  // request is fetch with the session.
  const request = async (url, options) => {
    const response = await send(url, options, session)
    if (response.status === 401 && session) ended()
    return response
  }

  // begin stores the session of a new login, and ends the one that it replaces.
  const begin = (text, next) => {
    try {
      localStorage.setItem(key, text)
    } catch {
      document.getElementById('no-storage').hidden = false
      return
    }
    if (session) send(new URL('logout/', root), { method: 'POST', keepalive: true, redirect: 'manual' }, session).catch(() => {})
    open(next, text)
  }

  // A request without the session is redirected to the login page, which repeats it with the session.
  const query = new URLSearchParams(location.search)
  const atLogin = location.pathname === root.pathname + 'login/'
  const resumes = Boolean(session) && atLogin && query.has('next') && !query.has('ended')
  document.documentElement.classList.toggle('resuming', resumes)

  // follow makes a page show what the browser's present session may see.
  const follow = () => {
    const now = stored()
    if (now === session || location.pathname.startsWith(root.pathname + 'logout/') || atLogin) return
    if (now) location.reload()
    else ended()
  }

  document.addEventListener('DOMContentLoaded', () => {
    const begun = document.getElementById('begun')
    const resume = document.getElementById('resume')
    if (begun) {
      begin(begun.dataset.session, begun.href)
    } else if (resumes && resume) {
      open(resume.href + location.hash, session)
    } else {
      document.documentElement.classList.remove('resuming')
      history.replaceState(history.state, '', location.href) // a reload then sends no form again
    }
  })
  addEventListener('storage', follow)
  addEventListener('pageshow', event => {
    leaving = false
    if (event.persisted) follow()
  })

  addEventListener('submit', event => {
    const form = event.target
    const method = event.submitter?.getAttribute('formmethod') ?? form.method
    if (event.defaultPrevented || method !== 'post') return
    leaving = true
    if (!session) return
    addField(form, 'firesteel_session', session)
    if (form.action === root.href + 'logout/') localStorage.removeItem(key)
  })

  // A click on a link saves the detour through the login page.
  addEventListener('click', event => {
    const link = event.target.closest('a[href]')
    const modified = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey
    if (!session || !link || event.defaultPrevented) return
    // The browser's own download would have no session.
    if (modified && !link.hasAttribute('download')) return
    const url = new URL(link.getAttribute('href'), location.href)
    const isPage = url.href.startsWith(root.href) && !url.href.startsWith(root.href + 'login/')
    if (!isPage || url.hash) return
    event.preventDefault()
    open(url, session)
  })

  return { request, isLeaving: () => leaving }
})()
