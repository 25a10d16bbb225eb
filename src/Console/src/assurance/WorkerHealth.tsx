import { Link } from '@tanstack/react-router'
import { useMe } from '../api/session'
import { Note } from '../design/Mark'
import { lookOf, type StateLook } from '../design/states'
import { Ago } from '../design/Time'
import type { Action, ActionName } from './actions'
import { begin } from './DrillActions'
import type { Health } from './shapes'

export const levels: Record<string, StateLook> = {
  healthy: { word: 'Healthy', icon: 'completed', tone: 'ok' },
  warning: { word: 'Warning', icon: 'waiting', tone: 'wait' },
  critical: { word: 'Critical', icon: 'failed', tone: 'bad' },
}

// What mends each alert, here and now.
const remedies: Record<string, { verb: string; action: ActionName }> = {
  missed_worker_run: { verb: 'Dry-run the worker', action: 'Run Audit Worker' },
  failed_worker_run: { verb: 'Dry-run the worker', action: 'Run Audit Worker' },
  disabled_schedule: { verb: 'Dry-run the worker', action: 'Run Audit Worker' },
  stale_retry_plan: { verb: 'Create retry plan', action: 'Plan Audit Retry' },
  retryable_deliveries: { verb: 'Review retries', action: 'Ack Retry' },
  accepted_retries: { verb: 'Run in live mode', action: 'Send accepted retries' },
}

/** The retry worker's health: each alert with the API's advice and a way to follow it. */
export function WorkerHealth({ health, actions }: { health: Health; actions: readonly Action[] }) {
  const look = lookOf(levels, health.alert_level)
  return (
    <Note tone={look.tone} icon={look.icon}>
      <strong>Notification retry worker: {look.word.toLowerCase()}.</strong>{' '}
      {health.latest_run_at ? (
        <>
          Last run <Ago at={health.latest_run_at} />.
        </>
      ) : (
        'The retry worker has not run yet.'
      )}
      <ul className="alerts">
        {health.alerts.map((a, n) => (
          <li key={a.category}>
            {a.message} <span className="muted">{health.recommendations[n]}</span> <Remedy category={a.category} actions={actions} />
            {a.category === 'retryable_deliveries' && <> <Remedy category="accepted_retries" actions={actions} /></>}
          </li>
        ))}
      </ul>
    </Note>
  )
}

function Remedy({ category, actions }: { category: string; actions: readonly Action[] }) {
  const me = useMe()
  const remedy = remedies[category]
  if (category === 'connector_failure')
    return (
      <Link to="/assurance" search={{ kind: 'release-connector-delivery', success: 'false' }} className="remedy">
        Show failed deliveries
      </Link>
    )
  if (!remedy || !me.can('operator') || actions.find((a) => a.name === remedy.action)?.missing) return null
  return (
    <button type="button" className="link remedy" onClick={() => begin(actions, remedy.action)}>
      {remedy.verb}
    </button>
  )
}
