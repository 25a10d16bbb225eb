import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { Fragment } from 'react'
import { permissionNames } from '../access/useAccess'
import { get } from '../api/request'
import type { Host } from '../api/shapes'
import { Wrong } from '../design/Mark'
import { People } from '../workspace/People'

const maxNames = 30
const actions = ['run_commands', 'run_runbooks', 'approve'] as const

/** Who may act on a host, as the server decides it. */
export function HostAccess({ host }: { host: Host }) {
  const { data, error } = useQuery({
    queryKey: ['policy', 'host-access', host.name, host.version],
    queryFn: ({ signal }) => get('/api/v1/hosts/{id}/access', { params: { path: { id: host.name } }, signal }),
  })
  return (
    <section className="panel" aria-label="Access">
      <header>
        <h2 className="grow">Access</h2>
        <span className="small muted">Users can access this host only by starting a run. Policy checks and approvals apply.</span>
      </header>
      <Wrong className="inside">{error?.message}</Wrong>
      {data && (
        <dl className="facts inside">
          <dt><Link to="/access">Teams</Link></dt>
          <dd>{data.groups.length > 0 ? `Limited to ${data.groups.join(', ')}` : 'Not limited to a team'}</dd>
          {actions.map((action) => {
            const users = data.items.filter(({ can }) => can.includes(action)).map(({ user }) => user)
            return (
              <Fragment key={action}>
                <dt>{permissionNames[action]}</dt>
                <dd>
                  {users.length > 0 ? <People names={users.slice(0, maxNames)} /> : <span className="muted">nobody</span>}
                  {users.length > maxNames && ` and ${users.length - maxNames} more`}
                </dd>
              </Fragment>
            )
          })}
        </dl>
      )}
    </section>
  )
}
