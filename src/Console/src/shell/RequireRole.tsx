import { useMe } from '../api/session'
import { Empty } from '../design/Mark'

const orList = new Intl.ListFormat('en-GB', { type: 'disjunction' })

/** Shows a page only to users who have one of the roles, and tells other users which role they need. */
export function RequireRole({ title, roles, children }: { title: string; roles: readonly string[]; children: React.ReactNode }) {
  if (roles.some(useMe().can)) return children
  return (
    <div className="page">
      <h1>{title}</h1>
      <Empty icon="person" title={`You need the ${orList.format(roles)} role to view this page`} />
    </div>
  )
}
