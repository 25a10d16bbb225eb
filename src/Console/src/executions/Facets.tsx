import { getRouteApi, Link } from '@tanstack/react-router'
import { useState } from 'react'
import { type CountQuery, useSessions, useStateCounts } from '../api/queries'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { lookOf, sentence, sessionLooks } from '../design/states'
import { Typed } from '../design/Typed'
import { useNames } from '../people/names'
import { askerOf, sourceNames } from '../workspace/origin'
import { ChangesToggle } from './ChangesToggle'
import { periods, showsOnlyChanges, withFilters } from './filters'
import { RunbookFilter } from './RunbookFilter'

const route = getRouteApi('/executions')

// The states that ask for somebody come first.
const states = ['waiting_for_approval', 'paused', 'executing', 'queued', 'assigning_worker', 'rollback', 'failed', 'completed', 'cancelled']

const passing = ['assigning_worker', 'rollback']

const environments = { prod: 'prod', staging: 'staging', dev: 'dev' }

/** How many sessions are in each state, as links to them. They follow the other filters. */
export function StateCounts({ query }: { query: CountQuery }) {
  const { state: chosen, show } = route.useSearch()
  // A read that waits or has failed matters too, so the default of the plain list does not apply.
  const counts = useStateCounts({ ...query, changes: show === 'changes' || undefined }).data
  return (
    <nav className="state-counts" aria-label="By state">
      {states.map((state) => {
        const look = lookOf(sessionLooks, state)
        const found = counts?.items.find((c) => c.state === state)?.count ?? 0
        // A matter of seconds; worth its place only when somebody is in it.
        if (passing.includes(state) && found === 0 && chosen !== state) return null
        return (
          <Link
            key={state}
            from="/executions"
            to="/executions"
            search={(s) => ({ ...s, state: state === chosen ? undefined : state })}
            className={`state-count tone-${found === 0 ? 'calm' : look.tone}`}
            aria-current={state === chosen ? 'true' : undefined}
          >
            <Icon name={look.icon} size={14} />
            <span>{look.word}</span>
            {counts && <strong>{found.toLocaleString('en')}</strong>}
          </Link>
        )
      })}
      {counts?.complete === false && <span className="faint small">Counts include only the latest 10,000 finished runs</span>}
    </nav>
  )
}

export function Facets() {
  const filter = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: Partial<typeof filter>) => void navigate({ search: (s) => withFilters(s, change), replace: true })
  const people = usePeople(filter.by)
  // On a telephone the list comes first, the filters when they are asked for.
  const [open, setOpen] = useState(false)
  const { text, state, ...chosen } = filter
  const count = Object.entries(chosen).filter(([name, value]) => value !== undefined && !['from', 'to', 'show'].includes(name)).length
  const sources = Object.fromEntries(Object.entries(sourceNames).map(([id, name]) => [id, sentence(name)]))
  return (
    <div className={`row wrap facets ${open ? 'open' : ''}`}>
      <Typed label="Command, target or ticket" value={text} onChange={(text) => set({ text })} search />
      <ChangesToggle isOn={showsOnlyChanges(filter)} onChange={(isOn) => set({ show: isOn ? 'changes' : 'all' })} />
      <button type="button" className="button more-filters" aria-expanded={open} aria-controls="filters" onClick={() => setOpen(!open)}>
        Filters{count > 0 && ` (${count})`} <Icon name={open ? 'up' : 'down'} size={12} />
      </button>
      <div id="filters" className="row wrap">
        <Select
          label="Time range"
          all="Any time"
          value={filter.when}
          options={periods}
          onChange={(when) => set({ when, from: undefined, to: undefined })}
        />
        {filter.when === 'range' && (
          <>
            <Day label="From" value={filter.from} max={filter.to} onChange={(from) => set({ from })} />
            <Day label="To" value={filter.to} min={filter.from} onChange={(to) => set({ to })} />
          </>
        )}
        <Select label="Started by" className="started-by" all="Anyone" value={filter.by} options={people} onChange={(by) => set({ by })} />
        <Select label="Trigger" all="Any trigger" value={filter.source} options={sources} onChange={(source) => set({ source })} />
        <RunbookFilter value={filter.runbook} onChange={(runbook) => set({ runbook })} />
        <Select
          label="Environment"
          all="Any environment"
          value={filter.environment}
          options={environments}
          onChange={(environment) => set({ environment })}
        />
        {filter.ticket && <Chosen text={`ticket ${filter.ticket}`} onRemove={() => set({ ticket: undefined })} />}
        {filter.ticket && <Link to="/tickets" search={{ id: filter.ticket }} className="small">Open the ticket</Link>}
        {filter.host && <Chosen text={`host ${filter.host}`} onRemove={() => set({ host: undefined })} />}
        {filter.worker && <Chosen text={`worker ${filter.worker}`} onRemove={() => set({ worker: undefined })} />}
        {(count > 0 || text || state) && (
          <Link to="/executions" className="button quiet small">
            Clear filters
          </Link>
        )}
      </div>
    </div>
  )
}

interface SelectProps {
  label: string
  className?: string
  /** The word for no filter. */
  all: string
  value: string | undefined
  options: Record<string, string>
  onChange: (value: string | undefined) => void
}

function Select({ label, className = '', all, value, options, onChange }: SelectProps) {
  return (
    <select
      className={`input narrow ${className} ${value === undefined ? '' : 'chosen'}`}
      aria-label={label}
      value={value ?? ''}
      onChange={(e) => onChange(e.target.value || undefined)}
    >
      <option value="">{all}</option>
      {Object.entries(options).map(([id, name]) => (
        <option key={id} value={id}>
          {name}
        </option>
      ))}
      {/* An address may name what is not offered (any more). */}
      {value !== undefined && !(value in options) && <option value={value}>{value}</option>}
    </select>
  )
}

interface DayProps {
  label: string
  value: string | undefined
  min?: string | undefined
  max?: string | undefined
  onChange: (value: string | undefined) => void
}

/** A day; a range that was dragged may have a time of the day too. */
const Day = ({ label, value = '', onChange, ...range }: DayProps) => (
  <input
    type={value.includes('T') ? 'datetime-local' : 'date'}
    className="input narrow"
    aria-label={label}
    value={value}
    onChange={(e) => onChange(e.target.value || undefined)}
    {...range}
  />
)

function Chosen({ text, onRemove }: { text: string; onRemove: () => void }) {
  return (
    <button type="button" className="button small" aria-label={`Remove filter: ${text}`} onClick={onRemove}>
      {text} <Icon name="close" size={12} />
    </button>
  )
}

/** People who started one of the newest sessions; others are found by the search. */
function usePeople(chosen: string | undefined): Record<string, string> {
  const me = useMe()
  const nameOf = useNames()
  const newest = useSessions({}).data ?? []
  const names = newest.filter((s) => askerOf(s).source === 'person').map((s) => s.requested_by)
  const others = [...new Set(chosen && chosen !== 'me' ? [chosen, ...names] : names)].filter((n) => n !== me.subject || n === chosen).sort()
  return { me: 'Me', ...Object.fromEntries(others.map((n) => [n, nameOf(n)])) }
}
