import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { briefList } from '../api/brief'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'

/** The newest run of the same runbook besides this one; undefined until that is known, null when there is none. */
function useOther(session: Session, state: string | undefined, wanted: boolean): Session | null | undefined {
  const query = { runbook_id: session.runbook_id, environment: session.environment, state, limit: 2, ...briefList }
  return useQuery({
    queryKey: ['sessions', 'other', session.session_id, query],
    queryFn: async ({ signal }) => {
      const page = await get('/api/v1/executions', { params: { query }, signal })
      return page.items.find((s) => s.session_id !== session.session_id) ?? null
    },
    enabled: wanted,
    staleTime: 60_000,
  }).data
}

/** Leads to the comparison with the last other run of the runbook that ended well, or with the last one when none did. */
export function Compare({ session }: { session: Session }) {
  const good = useOther(session, 'completed', true)
  const any = useOther(session, undefined, good === null)
  const last = good ?? any
  const why = good ? `the last completed run in ${session.environment}` : 'the latest run (no other run has completed)'
  return (
    <Link
      to="/executions/compare"
      search={{ a: last?.session_id, b: session.session_id }}
      className="button quiet small"
      title={last ? `Compare with run ${last.session_id}, ${why}` : `This runbook has no other runs in ${session.environment} to compare with`}
    >
      <Icon name="compare" size={15} /> Compare
    </Link>
  )
}
