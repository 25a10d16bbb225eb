import { Problem } from '../api/request'
import { Empty } from '../design/Mark'

/** Instead of a page that could not be shown. */
export function PageProblem({ error, reset }: { error: unknown; reset?: () => void }) {
  const gone = error instanceof Problem && error.status === 404
  return (
    <Empty icon={gone ? 'search' : 'failed'} title={gone ? 'Not found' : 'Could not load this page'}>
      <p>{gone ? 'This item does not exist or belongs to another tenant.' : error instanceof Error ? error.message : 'Something went wrong.'}</p>
      <button type="button" className="button" onClick={() => (reset ? reset() : location.reload())}>
        Try again
      </button>
    </Empty>
  )
}
