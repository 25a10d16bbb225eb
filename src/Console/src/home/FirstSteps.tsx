import { briefList } from '../api/brief'
import { Wrong } from '../design/Mark'
import { useQuery } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { useFoundRunbooks, useNamedRunbooks } from '../api/queries'
import { get, post, Problem } from '../api/request'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { runNumbers } from './numbers'
import { useWeek } from './WeekNumbers'

// An installation with as many runs needs no introduction.
const known = 3

// Samples that every installation may load: the first one only reads, the second one asks before it changes something.
const health = { runbook: 'rb-host-health', ticket: 'HOST-1' }
const gated = { runbook: 'rb-disk-pressure', ticket: 'INC-1' }

/** On a new installation: three steps to the first run, and what to do after it. */
export function FirstSteps() {
  const me = useMe()
  const week = useWeek().data
  const isQuiet = week !== undefined && runNumbers(week).runs < known
  const first = useQuery({
    queryKey: ['sessions', 'first'],
    queryFn: () => get('/api/v1/executions', { params: { query: { limit: known, ...briefList } } }),
    enabled: isQuiet,
  }).data?.items
  const hasApprovals = useQuery({
    queryKey: ['approvals', 'any'],
    queryFn: async () => (await get('/api/v1/approvals', { params: { query: { state: 'all', limit: 1, ...briefList } } })).items.length > 0,
    enabled: isQuiet,
  }).data
  const any = useFoundRunbooks('', 1, isQuiet).data?.items
  const samples = useNamedRunbooks(isQuiet ? [health.runbook, gated.runbook] : []).data
  if (!isQuiet || !first || !any || !samples || first.length >= known) return null
  const has = (id: string) => samples.get(id)?.retired === null
  const isEmpty = any.length === 0
  const operates = me.can('operator')
  return (
    <section className="panel first-steps" aria-label="Getting started">
      <header>
        <h2>{first.length === 0 ? 'No runs yet. Get started in three steps.' : 'Next steps'}</h2>
      </header>
      <ol>
        <Step
          done={first.length > 0}
          title="Run a health check"
          text="Shows disk usage, load, memory and recent log lines on a worker’s machine. This check is read-only."
        >
          {operates && has(health.runbook) && <StartHealth again={first.length > 0} />}
          {operates && !has(health.runbook) && !isEmpty && (
            <Link to="/executions/new" className="button small primary">
              Select a runbook
            </Link>
          )}
          {!operates && <span className="small muted">You need the operator role to start this run.</span>}
          {operates && isEmpty && <span className="small muted">Add a runbook first (see step 3).</span>}
        </Step>
        <Step
          done={!!hasApprovals}
          title="Get a change approved"
          text="Review the plan, then start the run. A step that makes changes waits until another user approves it."
        >
          {operates && !isEmpty && (
            <Link to="/executions/new" search={has(gated.runbook) ? gated : {}} className={`button small ${first.length > 0 ? 'primary' : ''}`}>
              Review a plan
            </Link>
          )}
        </Step>
        <Step
          done={false}
          title="Write your own runbook"
          text="A runbook is a YAML file that lists commands, each with its rollback and permissions. The editor validates the file as you type."
        >
          <span className="small muted">You need the admin role to save runbooks.</span>
        </Step>
      </ol>
    </section>
  )
}

function Step({ done, title, text, children }: { done: boolean; title: string; text: string; children: React.ReactNode }) {
  return (
    <li className={done ? 'done' : ''}>
      <strong className="row">
        {title}
        {done && (
          <span className="tone-ok row">
            <Icon name="check" size={14} />
            <span className="unseen">done</span>
          </span>
        )}
      </strong>
      <p className="muted small">{text}</p>
      {children}
    </li>
  )
}

/** The first run by one click: its runbook has no inputs and reads only, so there is nothing to fill in or to confirm. */
function StartHealth({ again }: { again: boolean }) {
  const navigate = useNavigate()
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<string>()
  const open = (id: unknown) => navigate({ to: '/executions/$id', params: { id: String(id) } })
  const start = async () => {
    setBusy(true)
    setProblem(undefined)
    try {
      const body = { ticket_id: health.ticket, runbook_id: health.runbook, environment_profile: 'dev-flex' }
      await open((await post('/api/v1/executions', { body })).session_id)
    } catch (e) {
      // Somebody else pressed it a moment ago: that run shows the same.
      if (e instanceof Problem && e.code === 'ticket_busy' && e.body['session_id']) return void open(e.body['session_id'])
      setProblem((e as Error).message)
      setBusy(false)
    }
  }
  return (
    <>
      <button type="button" className={`button small ${again ? '' : 'primary'}`} disabled={busy} onClick={() => void start()}>
        <Icon name="right" size={14} /> {busy ? 'Starting…' : again ? 'Run again' : 'Run now'}
      </button>
      <Wrong className="small">{problem}</Wrong>
    </>
  )
}
