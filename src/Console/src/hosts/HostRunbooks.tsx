import { Link } from '@tanstack/react-router'
import { useFoundRunbooks } from '../api/queries'
import { useMe } from '../api/session'
import type { Host } from '../api/shapes'
import { UserText } from '../workspace/UserText'
import './hosts.css'

const most = 20
/** The runbooks that may act on a host, to start one from here. */
export function HostRunbooks({ host }: { host: Host }) {
  const me = useMe()
  const found = useFoundRunbooks(host.name, most).data
  if (!found) return null
  return (
    <section className="panel" aria-label="Runbooks">
      <header>
        <h2 className="grow">Runbooks</h2>
        <span className="small muted">that can target this host</span>
      </header>
      {found.items.length === 0 && <p className="inside muted">No runbooks target this host.</p>}
      <ul className="host-runbooks">
        {found.items.map((r) => (
          <li key={r.runbook_id} className="row">
            <Link to="/runbooks/$id" params={{ id: r.runbook_id }} className="grow" data-row>
              <UserText>{r.title}</UserText>
            </Link>
            {me.can('operator') && (
              <Link
                to="/executions/new"
                search={{ runbook: r.runbook_id, profile: host.environment, hosts: host.name }}
                className="button small"
                aria-label={`Start ${r.title} on ${host.name}`}
              >
                Start
              </Link>
            )}
          </li>
        ))}
      </ul>
    </section>
  )
}
