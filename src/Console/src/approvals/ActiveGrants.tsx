import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { get, post } from '../api/request'
import { useMe } from '../api/session'
import type { Grant } from '../api/shapes'
import { Wrong } from '../design/Mark'
import { Countdown } from '../design/Time'
import { toast } from '../shell/toasts'
import { UserText } from '../workspace/UserText'

const expiryCheckMs = 30_000

/** The grants that have not ended. Shows nothing if there are none. */
export function ActiveGrants(): ReactNode {
  const { data, error } = useQuery({
    queryKey: ['grants'],
    queryFn: () => get('/api/v1/grants', { params: { query: { limit: 200 } } }),
    // Expiry causes no change notification.
    refetchInterval: (query) => (query.state.data?.items.length ? expiryCheckMs : false),
  })
  if (!error && !data?.items.length) return null
  return (
    <section className="panel grants" aria-label="Grants">
      <h2>Grants</h2>
      <Wrong>{error?.message}</Wrong>
      {data?.items.map((grant) => <GrantRow key={grant.grant_id} grant={grant} />)}
    </section>
  )
}

function GrantRow({ grant }: { grant: Grant }) {
  const me = useMe()
  const queries = useQueryClient()
  const revoke = useMutation({
    mutationFn: async () => {
      await post('/api/v1/grants/{id}/revoke', { params: { path: { id: grant.grant_id } }, body: {} })
      toast('ok', 'completed', 'Revoked.')
      await queries.invalidateQueries({ queryKey: ['grants'] })
    },
  })
  return (
    <div className="row">
      <div className="grow">
        <p><Link to="/executions/$id" params={{ id: String(grant.session_id) }}>{grant.grant_id}</Link></p>
        <p><UserText>{grant.scope.summary ?? ''}</UserText></p>
        <p className="small muted">
          Approved by <UserText>{grant.votes.map((vote) => vote.by).join(', ')}</UserText> ·{' '}
          {grant.state === 'suspended' ? 'Suspended, because the policy changed' : <><Countdown to={grant.expires_at} /> left</>}
        </p>
        <Wrong>{revoke.error?.message}</Wrong>
      </div>
      {me.can('approver') && (
        <button type="button" className="button small danger" disabled={revoke.isPending} onClick={() => revoke.mutate()}>Revoke</button>
      )}
    </div>
  )
}
