// Runs first in every page that comes through a master's proxy (package master/web/proxy). Such a page is in a
// sandbox, where reading localStorage is an error. Spark's scripts do so without asking.
'use strict';
(() => {
  const storage = () => {
    const items = new Map()
    return {
      getItem: key => items.has(String(key)) ? items.get(String(key)) : null,
      setItem: (key, value) => { items.set(String(key), String(value)) },
      removeItem: key => { items.delete(String(key)) },
      clear: () => items.clear(),
      key: n => [...items.keys()][n] ?? null,
      get length() { return items.size },
    }
  }
  for (const name of ['localStorage', 'sessionStorage']) {
    Object.defineProperty(window, name, { value: storage() })
  }
  Object.defineProperty(document, 'cookie', { get: () => '', set: () => {} })

  // This script is at /t/page.js, and the page below /t/TICKET/proxy/ID/.
  const root = new URL('..', document.currentScript.src).href
  const scope = root + location.href.slice(root.length).split('/', 4).join('/') + '/'

  // Requests for data need the reader's pass. The page is loaded again, and so leads to the login, when that has ended.
  const pass = document.currentScript.dataset.pass
  const header = 'X-Firesteel-Session'
  const needsPass = url => new URL(url, document.baseURI).href.startsWith(scope)
  if (pass) {
    const open = XMLHttpRequest.prototype.open
    XMLHttpRequest.prototype.open = function (method, url, ...rest) {
      open.call(this, method, url, ...rest)
      if (needsPass(url)) this.setRequestHeader(header, pass)
    }
    const plainFetch = fetch
    window.fetch = (resource, options) => {
      const request = new Request(resource, options)
      if (needsPass(request.url)) request.headers.set(header, pass)
      return plainFetch(request)
    }
    const checkSession = async () => {
      if (document.hidden) return
      const response = await fetch(scope + 'firesteel-session').catch(() => null) // the master may be restarting
      if (response?.status === 401) location.reload()
    }
    setInterval(checkSession, 3000)
    document.addEventListener('visibilitychange', checkSession)
    history.replaceState(history.state, '', location.href) // a reload then sends no form again
  }

  // Logs of executors are on workers, whose ports the browser may not reach: masters have a page for them with
  // the same parameters.
  const redirect = event => {
    const link = event.target.closest?.('a[href]')
    if (!link || !/^https?:$/.test(link.protocol)) return
    const query = new URLSearchParams(link.search)
    if (link.pathname.endsWith('/logPage/') && (query.has('appId') || query.has('driverId'))) {
      link.href = root + 'logPage/' + link.search
    }
  }
  for (const event of ['pointerover', 'focusin', 'click']) document.addEventListener(event, redirect, true)

  // What a master refuses is not offered.
  document.addEventListener('DOMContentLoaded', () => {
    for (const link of document.querySelectorAll('.kill-link')) link.remove()
  })
})()
