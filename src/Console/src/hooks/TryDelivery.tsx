import { useMutation } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { asItIs, post } from '../api/request'
import type { TriedAlert } from '../api/wire'
import { Visible } from '../design/Command'
import { Mark } from '../design/Mark'
import { lookOf } from '../design/states'
import { UserText } from '../workspace/UserText'
import { outcomes } from './words'
import { formatProfile } from '../executions/profiles'

/** Says what a delivery would do; nothing is started. */
export function TryDelivery({ name, body }: { name: string; body: string }) {
  const id = useId()
  const [text, setText] = useState(body)
  const tried = useMutation({ mutationFn: () => post('/api/v1/hooks/{id}/test', { params: { path: { id: name } }, ...asItIs(text, 'application/json') }) })
  const [trial, problem] = [tried.data, tried.error?.message]
  return (
    <section className="panel" aria-label="Test a delivery" ref={body ? (section) => section?.scrollIntoView({ block: 'nearest' }) : undefined}>
      <header>
        <h2>Test a delivery</h2>
      </header>
      <div className="inside stack">
        <div className="field">
          <label htmlFor={id}>Payload, as sent by the provider</label>
          <textarea
            id={id}
            className="input mono"
            rows={5}
            spellCheck={false}
            value={text}
            aria-invalid={problem !== undefined}
            aria-describedby={`${id}-hint`}
            onChange={(e) => setText(e.target.value)}
          />
          <span id={`${id}-hint`} role="status" className={problem ? 'wrong' : 'hint'}>
            {problem ?? 'Testing does not start a run.'}
          </span>
        </div>
        <div>
          <button type="button" className="button" disabled={tried.isPending || text.trim() === ''} onClick={() => tried.mutate()}>
            {tried.isPending ? 'Testing…' : 'Test'}
          </button>
        </div>
        {trial && (
          <div role="status">
            {trial.count === 0 && <p className="muted">The payload contains no alerts.</p>}
            {trial.alerts.map((a) => (
              <div key={a.fingerprint} className="hook-alert">
                <Mark look={a.outcome === 'started' ? { word: 'Would start', icon: 'running', tone: 'run' } : lookOf(outcomes, a.outcome)} />
                <div>
                  <UserText>{a.summary || a.fingerprint}</UserText>
                  <div className="small muted">
                    <Visible>{described(a)}</Visible>
                  </div>
                  {a.rules
                    .filter((r) => !r.fits)
                    .map((r) => (
                      <div key={r.rule} className="small muted">
                        <Visible>{`rule ${r.rule} does not match: ${r.detail ?? ''}`}</Visible>
                      </div>
                    ))}
                </div>
              </div>
            ))}
            {trial.count > trial.alerts.length && <p className="small muted">Showing the first {trial.alerts.length} of {trial.count} alerts.</p>}
          </div>
        )}
      </div>
    </section>
  )
}

function described(alert: TriedAlert): string {
  const inputs = Object.entries(alert.inputs).map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
  return [
    alert.rule && `rule ${alert.rule}`,
    alert.ticket_id && `ticket ${alert.ticket_id}`,
    alert.runbook_id,
    alert.environment_profile && formatProfile(alert.environment_profile),
    inputs.join(', '),
    alert.approvals > 0 && (alert.approvals === 1 ? '1 approval' : `${alert.approvals} approvals`),
    alert.detail,
  ]
    .filter(Boolean)
    .join('; ')
}
