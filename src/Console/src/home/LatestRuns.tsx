import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { briefList } from '../api/brief'
import { get } from '../api/request'
import { RunRow } from './RunRow'

const shown = 6

/** The newest runs of everybody, each one click away. */
export function LatestRuns() {
  const runs = useQuery({
    queryKey: ['sessions', 'latest'],
    queryFn: ({ signal }) => get('/api/v1/executions', { params: { query: { limit: shown, ...briefList } }, signal }),
    placeholderData: keepPreviousData,
  }).data?.items
  if (!runs?.length) return null
  return (
    <section className="panel" aria-label="Latest runs">
      <header>
        <h2 className="grow">Latest runs</h2>
        <Link to="/executions" search={{ show: 'all' }} className="small">
          All runs
        </Link>
      </header>
      <ul className="needs">
        {runs.map((r) => (
          <RunRow key={r.session_id} run={r} />
        ))}
      </ul>
    </section>
  )
}
