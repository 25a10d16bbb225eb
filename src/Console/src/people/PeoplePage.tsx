import { getRouteApi, Link } from '@tanstack/react-router'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { Person } from '../api/wire'
import { Chip, Empty } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Typed } from '../design/Typed'
import { ListPage } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

const route = getRouteApi('/people')

const may: Record<string, string> = {
  viewer: 'views runs',
  operator: 'starts and manages runs',
  approver: 'approves or rejects steps',
  admin: 'manages runbooks, hosts, service accounts and settings',
  auditor: 'reads the audit log',
}

/** Who may do what, and through which group. Roles are given where people sign in, not here. */
export function PeoplePage() {
  const { text } = route.useSearch()
  const navigate = route.useNavigate()
  const people = usePages(['people', 'page', text], (cursor, signal) => get('/api/v1/people', { params: { query: { text, limit: 100, cursor } }, signal }))
  const isMapped = people.data?.some((p) => p.roles.some((r) => r.through.length > 0))
  return (
    <ListPage
      title="People"
      list={people}
      above={
        <>
          <p className="muted">
            Users who were active in the last 30 days.{' '}
            {isMapped ? 'To assign a role, add the user to one of the role’s groups in your identity provider.' : 'Roles come from your identity provider. Ask its administrator to assign a role.'}
          </p>
          <p className="small muted">
            {Object.entries(may).map(([role, words], n) => (
              <span key={role}>
                {n > 0 && '; '}
                <strong>{role}</strong> {words}
              </span>
            ))}
            .
          </p>
          <Typed label="Name, role or group" value={text} onChange={(value) => void navigate({ search: { text: value }, replace: true })} search />
        </>
      }
      table={(items) => <Table kind="person" id={(p) => p.name} rows={items} columns={columns} className="rows" />}
      empty={<Empty icon="accounts" title={text ? 'No matching users' : 'No users have signed in yet'} />}
    />
  )
}

const columns: Column<Person>[] = [
  {
    name: 'Name',
    cell: (p) => (
      <Link to="/executions" search={{ by: p.name }} title="View runs started by this user" data-row className="row-link">
        <UserText>{p.name}</UserText>
      </Link>
    ),
  },
  {
    name: 'Roles',
    cell: (p) =>
      p.roles.length === 0 ? (
        <span className="muted">none (no access)</span>
      ) : (
        <ul className="row wrap">
          {p.roles.map((r) => (
            <li key={r.role} className="row">
              <Chip title={may[r.role]}>{r.role}</Chip>
              {r.through.length > 0 && <span className="small muted">via {r.through.join(', ')}</span>}
            </li>
          ))}
        </ul>
      ),
  },
  { name: 'Groups', className: 'desk', cell: (p) => (p.groups.length > 0 ? <UserText>{p.groups.join(', ')}</UserText> : null) },
]
