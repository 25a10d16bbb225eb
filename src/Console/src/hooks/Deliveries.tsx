import { Link } from '@tanstack/react-router'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { HookDelivery } from '../api/shapes'
import type { DeliveredAlert } from '../api/wire'
import { Visible } from '../design/Command'
import { Mark } from '../design/Mark'
import { lookOf } from '../design/states'
import { Ago } from '../design/Time'
import { More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'
import { outcomes } from './words'

/** What came last, and what it led to. */
export function Deliveries({ name, onTry }: { name: string; onTry: (body: string) => void }) {
  const found = usePages(['hook', name, 'deliveries'], (cursor, signal) => get('/api/v1/hooks/{id}/deliveries', { params: { path: { id: name }, query: { limit: 20, cursor } }, signal }))
  const items = found.data ?? []
  return (
    <section className="panel" aria-label="Deliveries">
      <header>
        <h2>Deliveries</h2>
      </header>
      {found.isPending && <p className="empty">Loading…</p>}
      {found.error && <p className="inside tone-bad">{found.error.message}</p>}
      {found.data && items.length === 0 && (
        <p className="inside muted">No deliveries yet. Deliveries with an invalid secret appear only in the audit log.</p>
      )}
      <ul className="hook-deliveries">
        {items.map((d) => (
          <li key={d.delivery_id} data-delivery={d.delivery_id}>
            <div className="row wrap small muted">
              <Ago at={d.received_at} />
              {d.ip && <span>from {d.ip}</span>}
              <span className="grow" />
              {d.body && (
                <details>
                  <summary>Payload</summary>
                  <pre className="mono">
                    <Visible>{d.body}</Visible>
                  </pre>
                  <button type="button" className="button small" onClick={() => onTry(d.body ?? '')}>
                    Test this payload
                  </button>
                </details>
              )}
            </div>
            {d.alerts.length === 0 && <p className="muted">This delivery contained no alerts</p>}
            {d.alerts.slice(0, 5).map((a) => (
              <AlertRow key={a.fingerprint} alert={a} />
            ))}
            {d.alerts.length > 5 && <p className="small muted">{countsText(d)}</p>}
          </li>
        ))}
      </ul>
      {found.hasNextPage && (
        <div className="inside">
          <More of={found} />
        </div>
      )}
    </section>
  )
}

const countsText = (delivery: HookDelivery): string =>
  delivery.counts.map((c) => `${c.count} ${lookOf(outcomes, c.outcome).word.toLowerCase()}`).join(', ')

const reason = (alert: DeliveredAlert): string =>
  [alert.rule && `rule ${alert.rule}`, alert.also_fits.length > 0 && `also matches ${alert.also_fits.join(', ')}`, alert.detail]
    .filter(Boolean)
    .join('; ')

function AlertRow({ alert }: { alert: DeliveredAlert }) {
  return (
    <div className="hook-alert">
      <Mark look={lookOf(outcomes, alert.outcome)} />
      <div>
        <UserText>{alert.summary || alert.fingerprint}</UserText>
        {alert.session_id !== null && (
          <>
            {' '}
            <Link to="/executions/$id" params={{ id: String(alert.session_id) }}>
              Run {alert.session_id}
            </Link>
          </>
        )}
        <div className="small muted">
          <UserText>{reason(alert)}</UserText>
        </div>
      </div>
    </div>
  )
}
