import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { get } from '../api/request'
import type { Host } from '../api/shapes'
import { usePeople } from '../people/usePeople'
import { People } from '../workspace/People'

const most = 30

/** Who may start something on a host: operators, and the programs and agents whose limits let them. Policy and approvals come on top. */
export function HostAccess({ host }: { host: Host }) {
  const people = usePeople('operator').data?.items.filter((p) => p.roles.some((r) => r.role === 'operator')) ?? []
  const accounts = useQuery({ queryKey: ['accounts', 'all'], queryFn: ({ signal }) => get('/api/v1/accounts', { params: { query: { limit: 200 } }, signal }) }).data?.items ?? []
  const programs = accounts.filter((a) => a.enabled && a.roles.includes('operator') && (a.environments.length === 0 || a.environments.includes(host.environment)))
  return (
    <section className="panel" aria-label="Access">
      <header>
        <h2 className="grow">Access</h2>
        <span className="small muted">Users can access this host only by starting a run. Policy checks and approvals apply.</span>
      </header>
      <dl className="facts inside">
        <dt>
          <Link to="/people">Operators</Link>
        </dt>
        <dd>
          {people.length > 0 ? <People names={people.slice(0, most).map((p) => p.name)} /> : <span className="muted">none</span>}
          {people.length > most && ` and ${people.length - most} more`}
        </dd>
        <dt>Service accounts</dt>
        <dd>
          {programs.length === 0 && <span className="muted">none</span>}
          {programs.slice(0, most).map((a) => (
            <div key={a.name}>
              <Link to="/accounts" search={{ name: a.name }}>
                {a.name}
              </Link>
              <span className="muted">{a.runbooks.length > 0 ? `: ${a.runbooks.join(', ')}` : ': all runbooks'}</span>
            </div>
          ))}
        </dd>
      </dl>
    </section>
  )
}
