import { useNavigate } from '@tanstack/react-router'
import { useEffect, useId, useMemo, useRef, useState } from 'react'
import { useFoundRunbooks, useFoundSessions } from '../api/queries'
import { signOut, useMe } from '../api/session'
import { lookOf, sessionLooks } from '../design/states'
import { usePause } from '../design/usePause'
import { useFoundHosts } from '../hosts/useFoundHosts'
import { usePeople } from '../people/usePeople'
import { UserText } from '../workspace/UserText'
import { confirm } from './confirm'
import { useDoings } from './doing'
import { Icon, type IconName } from '../design/Icon'
import { formatRunName, formatRunTitle, isGeneratedTicket } from '../executions/profiles'
import { pages } from './pages'
import { setTheme } from './theme'
import { outcomeLook } from '../design/outcomes'

interface Entry {
  id: string
  icon: IconName
  name: string
  hint: string
  run: () => void
  /** The API found it: which words it looked at is its own matter. */
  isFound?: boolean
}

const most = 12
const mostOfAKind = 8
const mostOfOthers = 4

/** Ctrl K works everywhere, also while typing. */
export function usePaletteKey(open: () => void): void {
  const latest = useRef(open)
  latest.current = open
  useEffect(() => {
    const press = (e: KeyboardEvent) => {
      if (e.key !== 'k' || !(e.ctrlKey || e.metaKey)) return
      e.preventDefault()
      latest.current()
    }
    document.addEventListener('keydown', press)
    return () => document.removeEventListener('keydown', press)
  }, [])
}

/** Words in any order, each found anywhere. */
export const matches = (text: string, query: string): boolean => {
  const all = text.toLowerCase()
  return query.toLowerCase().split(/\s+/).every((word) => all.includes(word))
}

export function Palette({ onCommand, onClose }: { onCommand: (command: string) => void; onClose: () => void }) {
  const [query, setQuery] = useState('')
  const [at, setAt] = useState(0)
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  const { entries, isSearching } = useEntries(query)
  const isOperator = useMe().can('operator')
  const found = useMemo(() => {
    const offerCommand = (name: string, command: string, entryId = 'command'): Entry[] =>
      isOperator ? [{ id: entryId, icon: 'terminal', name, hint: 'choose a target', run: () => onCommand(command) }] : []
    const listed = [...offerCommand('Run a command or query', ''), ...entries].filter((e) => e.isFound || matches(`${e.name} ${e.hint}`, query))
    // The search also finds earlier runs of the same command, so matches must not hide this offer.
    const runQuery = query.trim() && !isSearching ? offerCommand(`Run “${query}” as a command`, query, 'typed-command') : []
    return [...listed.slice(0, most), ...runQuery]
  }, [entries, query, isSearching, isOperator, onCommand])
  // Who types fast and presses Enter means what the API is about to find.
  const [isWanted, setWanted] = useState(false)
  const chosen = found[Math.min(at, found.length - 1)]
  useEffect(() => dialog.current?.showModal(), [])
  const run = (entry: Entry | undefined) => {
    if (!entry) return
    onClose()
    entry.run()
  }
  useEffect(() => {
    if (!isWanted || isSearching) return
    setWanted(false)
    run(found[0])
  }, [isWanted, isSearching, found])
  return (
    <dialog ref={dialog} className="palette" aria-label="Command palette" onCancel={onClose} onMouseDown={(e) => e.target === dialog.current && onClose()}>
      <input
        className="input"
        autoFocus
        role="combobox"
        aria-expanded="true"
        aria-controls={id}
        aria-activedescendant={chosen && `${id}-${chosen.id}`}
        aria-label="Search runs, runbooks, hosts, people, pages and actions"
        placeholder="Search, or type a command…"
        value={query}
        onChange={(e) => {
          setQuery(e.target.value)
          setAt(0)
          setWanted(false)
        }}
        onKeyDown={(e) => {
          if (e.key === 'ArrowDown') setAt(Math.min(found.length - 1, at + 1))
          else if (e.key === 'ArrowUp') setAt(Math.max(0, at - 1))
          else if (e.key === 'Enter') chosen ? run(chosen) : setWanted(true)
          else return
          e.preventDefault()
        }}
      />
      <ul id={id} role="listbox" aria-label="Results">
        {found.map((e) => (
          <li key={e.id} id={`${id}-${e.id}`} role="option" aria-selected={e === chosen} onMouseDown={() => run(e)}>
            <Icon name={e.icon} />
            <span className="grow clip"><UserText>{e.name}</UserText></span>
            <span className="faint small clip">{e.hint}</span>
          </li>
        ))}
      </ul>
      {found.length === 0 && <p className="empty">{isSearching ? 'Searching…' : `No results for “${query}”.`}</p>}
    </dialog>
  )
}

function useEntries(query: string): { entries: Entry[]; isSearching: boolean } {
  const navigate = useNavigate()
  // What matches is the API's to say: there may be millions of runs and thousands of runbooks.
  const text = usePause(query)
  const [runs, books] = [useFoundSessions(text, mostOfAKind), useFoundRunbooks(text, mostOfAKind)]
  const [hosts, people] = [useFoundHosts(text, mostOfOthers), usePeople(text, mostOfOthers, text.trim() !== '')]
  const doings = useDoings()
  // What an earlier text found is not shown for the next one: Enter would open it.
  const isSearching = text !== query || runs.isPlaceholderData || books.isPlaceholderData || runs.isPending || books.isPending
  const [sessions, runbooks] = isSearching ? [[], []] : [runs.data?.items ?? [], books.data?.items ?? []]
  const entries = useMemo<Entry[]>(() => {
    const number = /^#?(\d+)$/.exec(query.trim())?.[1]
    const typed = query.trim().toLowerCase()
    const named = sessions.map((s) => s.ticket_id).filter((id) => typed !== '' && !isGeneratedTicket(id) && id.toLowerCase().includes(typed))
    const tickets = [...new Set(named)].slice(0, mostOfOthers)
    const open = (session: number) => () => void navigate({ to: '/executions/$id', params: { id: String(session) } })
    return [
      ...(number ? [{ id: 'number', icon: 'right' as const, name: `Run ${number}`, hint: 'open', run: open(Number(number)) }] : []),
      ...doings.map((d): Entry => ({ id: `do-${d.word}`, icon: 'right', name: d.word, hint: 'this run', run: () => confirm(d.ask) })),
      { id: 'new', icon: 'plus', name: 'Start a run', hint: 'action', run: () => void navigate({ to: '/executions/new' }) },
      ...pages.map((p): Entry => {
        const hint = p.key ? `page · g ${p.key}` : 'page'
        return { id: p.to.slice(1) || 'home', icon: p.icon, name: p.name, hint, run: () => void navigate({ to: p.to }) }
      }),
      { id: 'drills', icon: 'assurance', name: 'Rollback drills and audit worker health', hint: 'page', run: () => void navigate({ to: '/assurance' }) },
      { id: 'handoff', icon: 'assurance', name: 'SaaS worker handoff', hint: 'page', run: () => void navigate({ to: '/assurance', search: { part: 'handoff' } }) },
      ...sessions.map((s): Entry => {
        const look = outcomeLook(s) ?? lookOf(sessionLooks, s.state)
        return { isFound: true, id: `s${s.session_id}`, icon: look.icon, name: `${formatRunName(s)} · ${formatRunTitle(s)}`, hint: `run ${s.session_id} · ${look.word}`, run: open(s.session_id) }
      }),
      ...tickets.map((id): Entry => ({ isFound: true, id: `t-${encodeURIComponent(id)}`, icon: 'search', name: id, hint: 'ticket', run: () => void navigate({ to: '/tickets', search: { id } }) })),
      ...(isSearching || !text.trim() ? [] : (hosts.data?.items ?? [])).map((h): Entry => ({ isFound: true, id: `h-${h.name}`, icon: 'hosts', name: h.name, hint: `host · ${h.environment}`, run: () => void navigate({ to: '/hosts/$name', params: { name: h.name } }) })),
      ...(isSearching || !text.trim() ? [] : (people.data?.items ?? [])).map((p): Entry => ({ isFound: true, id: `p-${p.name}`, icon: 'person', name: p.name, hint: 'user · view runs', run: () => void navigate({ to: '/executions', search: { by: p.name } }) })),
      ...runbooks.map((r): Entry => ({ isFound: true, id: r.runbook_id, icon: 'runbooks', name: `Start ${r.title}`, hint: r.runbook_id, run: () => void navigate({ to: '/executions/new', search: { runbook: r.runbook_id } }) })),
      ...(['light', 'dark', 'system'] as const).map((t): Entry => ({ id: t, icon: t === 'light' ? 'sun' : t === 'dark' ? 'moon' : 'system', name: `Theme: ${t}`, hint: 'action', run: () => setTheme(t) })),
      { id: 'out', icon: 'leave', name: 'Sign out', hint: 'action', run: () => void signOut() },
    ]
  }, [navigate, isSearching, runs.data, books.data, hosts.data, people.data, doings, query])
  return { entries, isSearching }
}
