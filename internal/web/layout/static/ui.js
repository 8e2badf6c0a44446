// What Firesteel's pages do beyond HTML. Every page works without this file (session.js has the login): links and forms do the same through the server.
(() => {
  'use strict'
  const $ = (s, r = document) => r.querySelector(s)
  document.documentElement.classList.add('js')
  const say = text => { $('#say').textContent = text } // for screen readers: only what matters, never each change

  // An element becomes what the server sends in its place. Focus, selection, open details and what is being typed stay.
  const edited = new Set() // the fields of a confirmation that the user has changed
  document.addEventListener('input', e => { if (e.target.closest('.ask')) edited.add(e.target) })
  const keep = {
    ignoreActiveValue: true,
    callbacks: {
      beforeNodeMorphed: node => !edited.has(node),
      beforeAttributeUpdated: (name, node) => !(name === 'open' && /^(DETAILS|DIALOG)$/.test(node.tagName)),
    },
  }
  const put = (id, html) => {
    const old = document.getElementById(id)
    if (old) Idiomorph.morph(old, html, keep)
    return old
  }

  // events calls a function with the name and the data of each event of a stream, until it ends. EventSource can neither
  // send the session nor report a status.
  const events = async (url, signal, take) => {
    const response = await firesteelSession.request(url, { signal })
    if (!response.ok) throw response
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const whole = (rest + piece.value).split('\n\n')
      rest = whole.pop()
      for (const event of whole) take(.../^event: (\w+)\ndata: (.*)$/s.exec(event).slice(1))
    }
  }

  // Live: the server sends elements whose id is in the page, at most once a second.
  let connect = () => {}
  let isLive = () => false
  const live = () => {
    const box = $('#live')
    if (!document.body.dataset.live || !box) return
    const button = document.createElement('button')
    button.type = 'button'
    button.className = 'plain'
    let source, on = true, last = Date.now(), again
    const held = new Map()
    isLive = () => on && !button.classList.contains('wait')
    const show = text => { if (!box.contains(button)) box.replaceChildren(button); if (button.textContent !== text) button.textContent = text }
    const apply = () => {
      if (firesteelSession.isLeaving()) return
      for (const [id, html] of held) {
        const confirms = id === 'dialogs' || id === 'confirm'
        if (!confirms && !getSelection().isCollapsed) continue // do not pull text away from under a selection
        held.delete(id)
        if (!put(id, html) && performance.now() > 10000) return location.reload() // the page of another release
      }
    }
    const handlers = {
      patch: data => {
        for (const [id, html] of Object.entries(JSON.parse(data))) held.set(id, html)
        apply()
      },
      say, // "No leader", "Leader m3"
      gone: () => { if (!firesteelSession.isLeaving()) location.reload() }, // what the page shows is not there any more
    }
    const lost = () => {
      button.classList.add('wait')
      show(`Not live since ${new Date(last).toISOString().slice(11, 19)}. Reconnecting`)
      if (Date.now() - last > 3000 && !document.documentElement.classList.contains('lost')) {
        document.documentElement.classList.add('lost') // shows where else the page is
        say('This master is unreachable')
      }
    }
    const heard = () => {
      last = Date.now()
      if (document.documentElement.classList.contains('lost')) say('Reconnected')
      document.documentElement.classList.remove('lost')
      button.classList.remove('wait')
      show('Live. Pause')
    }
    connect = () => { // only while somebody looks: a browser has six connections to one address, for all tabs
      clearTimeout(again)
      source?.abort()
      source = on && !document.hidden ? new AbortController() : null
      if (!source) return
      const { signal } = source
      const retry = after => {
        if (signal.aborted) return
        lost()
        again = setTimeout(connect, after)
      }
      events(document.body.dataset.live, signal, (name, data) => {
        heard()
        handlers[name]?.(data)
      }).then(() => retry(500), () => retry(3000))
    }
    setInterval(() => { if (source && Date.now() - last > 7000) { lost(); connect() } }, 3500) // a machine that died says nothing
    button.onclick = () => { on = !on; connect(); if (!on) show(`Paused at ${new Date().toISOString().slice(11, 19)}. Resume`) }
    document.addEventListener('selectionchange', () => { if (held.size) apply() })
    document.addEventListener('visibilitychange', connect)
    addEventListener('pagehide', () => source?.abort())
    addEventListener('pageshow', e => { if (e.persisted) connect() })
    connect()
  }

  // Another view of the same page: a filter, an order, a range. Only one element changes, and the address says what is shown.
  let asked = 0
  const view = async (url, id) => {
    const mine = ++asked
    history.replaceState(null, '', url)
    try {
      const page = new DOMParser().parseFromString(await (await firesteelSession.request(url)).text(), 'text/html')
      if (mine !== asked) return // another one was asked for meanwhile
      document.body.dataset.live = page.body.dataset.live
      put(id, page.getElementById(id).outerHTML)
      connect()
    } catch { if (!firesteelSession.isLeaving()) location.reload() }
  }
  let typed
  document.addEventListener('input', e => {
    const form = e.target.form
    if (!form?.dataset.for) return
    clearTimeout(typed)
    typed = setTimeout(() => {
      const url = new URL(location.href)
      for (const [k, v] of new FormData(form)) v ? url.searchParams.set(k, v) : url.searchParams.delete(k)
      view(url, form.dataset.for)
    }, e.target.tagName === 'SELECT' ? 0 : 120)
  })
  document.addEventListener('submit', e => { if (e.target.dataset.for) e.preventDefault() })

  document.addEventListener('click', e => {
    const t = e.target, ask = t.closest('[data-dialog]'), copy = t.closest('[data-copy]'), link = t.closest('[data-swap] a[href^="?"]')
    if (e.ctrlKey || e.metaKey || e.shiftKey) return
    if (link) { e.preventDefault(); view(link.href, link.closest('[data-swap]').id) }
    const dialog = ask && document.getElementById(ask.dataset.dialog)
    if (dialog && isLive()) { // otherwise its text may be outdated, and the link leads to the present one
      e.preventDefault()
      edited.clear()
      $('form', dialog).reset()
      $('#form-key').setAttribute('form', dialog.id + '-form')
      dialog.showModal()
    }
    if (copy) {
      const from = copy.dataset.copy ? document.getElementById(copy.dataset.copy) : copy.previousElementSibling
      const done = () => { copy.textContent = 'Copied'; setTimeout(() => { copy.textContent = 'Copy' }, 1500) }
      const select = () => { const r = new Range(); r.selectNodeContents(from); getSelection().removeAllRanges(); getSelection().addRange(r); document.execCommand('copy') && done() }
      navigator.clipboard ? navigator.clipboard.writeText(from.textContent).then(done, select) : select() // plain http has no clipboard
    }
  })
  document.addEventListener('keydown', e => { if (e.key === 'k' && (e.ctrlKey || e.metaKey) && $('#find')) { e.preventDefault(); $('#find').select() } })

  // The timeline reads its numbers from the table beside it.
  document.addEventListener('pointermove', e => {
    const svg = e.target.closest?.('#usage svg[role=img]'), out = $('#at')
    if (!out) return
    let cur = $('#usage .cur')
    if (!svg) { cur?.remove(); if (out.textContent) out.textContent = ''; return }
    if (!cur) {
      cur = document.createElementNS('http://www.w3.org/2000/svg', 'line')
      cur.setAttribute('class', 'cur')
      cur.setAttribute('y2', '100%')
      svg.append(cur)
    }
    const rows = $('#usage tbody').rows, r = svg.getBoundingClientRect()
    const i = Math.max(0, Math.min(rows.length - 1, Math.floor((e.clientX - r.left) / r.width * rows.length)))
    for (const x of ['x1', 'x2']) cur.setAttribute(x, (i + .5) / rows.length * 100 + '%')
    const heads = [...$('#usage thead').rows[0].cells].map(c => c.textContent.toLowerCase()), cells = [...rows[i].cells].map(c => c.textContent)
    out.textContent = cells[0] + ': ' + cells.slice(1).map((c, n) => `${c} ${heads[n + 1]}`).join(', ')
  })

  // A log: matches are marked without touching the text; what is written meanwhile is added.
  const log = () => {
    const pre = $('#text'), form = $('#search'), hits = $('#hits'), follow = $('#follow'), wrap = $('#wrap')
    if (!pre) return
    let found = [], at = -1
    const mark = () => {
      if (!window.Highlight) return
      CSS.highlights.set('find', new Highlight(...found))
      CSS.highlights.set('here', new Highlight(...(found[at] ? [found[at]] : [])))
    }
    const look = q => {
      found = []
      const w = document.createTreeWalker(pre, NodeFilter.SHOW_TEXT)
      for (let n; q && (n = w.nextNode());) {
        const t = n.data.toLowerCase()
        for (let i = t.indexOf(q); i >= 0; i = t.indexOf(q, i + q.length)) { const r = new Range(); r.setStart(n, i); r.setEnd(n, i + q.length); found.push(r) }
      }
      at = found.length - 1
    }
    const go = step => {
      if (!found.length) return
      at = (at + step + found.length) % found.length
      scrollBy({ top: found[at].getBoundingClientRect().top - innerHeight / 2 })
      mark()
      hits.textContent = `${at + 1} of ${found.length} here`
    }
    const search = () => { look(form.q.value.toLowerCase()); mark(); hits.textContent = form.q.value ? 'no match here; press Enter to search the full log' : ''; go(0) }
    form?.addEventListener('input', search)
    form?.addEventListener('submit', e => { if (found.length) { e.preventDefault(); go(e.submitter?.value === 'down' ? 1 : -1) } })
    wrap?.addEventListener('change', () => pre.classList.toggle('long', !wrap.checked))

    // Follow: /log/ answers "==== Bytes 10-20 of 20 of FILE ====" and the text after it, as Spark's does. We ask for the last bytes that we
    // have too: if they are others now or gone, the log was truncated, or rolled files were deleted. Then we begin anew.
    const end = () => scrollTo(0, document.body.scrollHeight)
    const most = 2e6
    let from = +pre.dataset.end, known = new Uint8Array(), decoder = new TextDecoder(), inError = false, asking = false
    const add = bytes => {
      const text = decoder.decode(bytes, { stream: true })
      for (const line of text.match(/[^\n]*\n|[^\n]+$/g) || []) {
        inError = /^(.{0,40}\b(ERROR|FATAL|SEVERE|CRITICAL)\b|Exception in thread |Traceback \()/.test(line) ||
          inError && /^(\s+at |\s+File "|Caused by: |\s*\.\.\. \d+ more|[\w.$]+(Exception|Error)\b)/.test(line)
        const type = inError ? 'e' : /^.{0,40}\b(WARN|WARNING)\b/.test(line) ? 'wn' : ''
        if (!type && pre.lastChild?.nodeType === Node.TEXT_NODE) { pre.lastChild.appendData(line); continue }
        const b = document.createElement('b')
        b.className = type
        b.textContent = line
        pre.append(type ? b : line)
      }
      for (let over = pre.textContent.length - most; over > 0;) { // a page that stays open must not grow without end
        const node = pre.firstChild, old = node.textContent
        if (old.length <= over) node.remove(); else node.textContent = old.slice(old.indexOf('\n', over) + 1)
        over -= old.length
      }
    }
    const ask = async query => {
      const r = await firesteelSession.request(pre.dataset.log + query), body = new Uint8Array(await r.arrayBuffer()), head = body.indexOf(10)
      const m = /^==== Bytes (\d+)-(\d+) of (\d+) of .* ====$/.exec(new TextDecoder().decode(body.subarray(0, head)))
      if (!r.ok || !m || !+m[3] && body.length > head + 1) throw r // an error is the text of an empty log
      return { start: +m[1], end: +m[2], total: +m[3], text: body.subarray(head + 1), kept: r.headers.get('X-Log-Kept'), ended: r.headers.get('X-Log-Ended') }
    }
    const more = async () => {
      if (asking || !follow?.checked || document.hidden) return
      asking = true
      try {
        let p = await ask(`&offset=${from - known.length}&byteLength=262144`)
        if (p.kept) {
          $('#kept').textContent = decodeURIComponent(p.kept)
          $('#kept').hidden = false
          p.text = p.text.subarray(Math.max(0, from - p.start))
        } else if (p.start > from - known.length || p.total < from || p.total - p.end > most || known.some((b, i) => p.text[i] !== b)) {
          p = await ask('&byteLength=102400')
          pre.replaceChildren()
          decoder = new TextDecoder()
          known = new Uint8Array()
          from = p.end
        } else p.text = p.text.subarray(known.length)
        if (p.text.length) {
          from = p.end
          add(p.text)
          known = p.text.slice(-64)
          if (known.some(b => b > 127)) known = new Uint8Array() // Spark's own Worker changes characters that a border cuts
          $('#shown').textContent = `Showing the end, ${from} of ${p.total} Bytes`
          if (form?.q.value) { look(form.q.value.toLowerCase()); mark() }
          end()
        }
        if (p.ended && from >= p.total) { follow.checked = false; follow.disabled = true; say('End of the log') }
      } catch { /* the next master or the next second may answer */ } finally { asking = false }
    }
    follow?.addEventListener('change', () => { more(); end() })
    let top = scrollY
    addEventListener('scroll', () => { // who scrolls up wants to read
      if (follow && scrollY < top - 3 && scrollY + innerHeight < document.documentElement.scrollHeight - 40) follow.checked = false
      top = scrollY
    }, { passive: true })
    if (pre.dataset.log) setInterval(more, 1000)
    if (form?.q.value) search(); else if (!here().has('offset')) end()
  }
  const here = () => new URL(location.href).searchParams

  log()
  live()
})()
