import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useWorkers } from '../api/queries'
import { get } from '../api/request'
import { duration } from '../design/text'
import { usualOf } from '../workspace/times'
import { daysAgo, runNumbers, slots } from './numbers'

// Enough for a median that says something; each run comes with all its steps.
const sampled = 25

/** How many runs there were within a week. */
export const useWeek = () => {
  const since = daysAgo(Date.now(), 7)
  return useQuery({
    queryKey: ['sessions', 'week', since],
    queryFn: ({ signal }) => get('/api/v1/executions/counts', { params: { query: { since } }, signal }),
    placeholderData: keepPreviousData,
  })
}

const useMedian = (wanted: boolean) => {
  const since = daysAgo(Date.now(), 7)
  return useQuery({
    queryKey: ['median', since],
    queryFn: async ({ signal }) => {
      const query = { state: 'completed', since, limit: sampled }
      return usualOf((await get('/api/v1/executions', { params: { query }, signal })).items).ms
    },
    enabled: wanted,
    staleTime: 60_000,
    placeholderData: keepPreviousData,
  })
}

export function WeekNumbers() {
  const counts = useWeek().data
  const week = counts && runNumbers(counts)
  const median = useMedian(!!week?.completed).data
  const workers = useWorkers().data?.items
  const { free, all } = slots(workers ?? [])
  return (
    <section className="panel" aria-label="Last 7 days">
      <header>
        <h2>Last 7 days</h2>
      </header>
      <dl className="numbers">
        <div>
          <dt>Runs</dt>
          <dd>{week ? <Link to="/executions" search={{ show: 'all' }}>{`${week.runs.toLocaleString('en')}${counts.complete ? '' : '+'}`}</Link> : '…'}</dd>
        </div>
        <div>
          <dt>Success rate</dt>
          <dd title={week && `${week.completed} completed, ${week.failed} failed`}>
            {week ? (week.success === null ? '–' : `${week.success}%`) : '…'}
            {!!week?.failed && (
              <Link to="/executions" search={{ state: 'failed' }} className="small tone-bad">
                {week.failed.toLocaleString('en')} failed
              </Link>
            )}
          </dd>
        </div>
        <div>
          <dt>Median duration</dt>
          <dd title={`Based on the last ${sampled} completed runs, excluding time in the queue`}>{median == null ? '–' : duration(median)}</dd>
        </div>
        <div>
          <dt>
            <Link to="/workers">Workers</Link>
          </dt>
          <dd className={workers && free === 0 ? 'tone-bad' : ''}>
            {workers ? (all === 0 ? 'none' : free) : '…'}
            {all > 0 && <span className="small muted">of {all} slots free</span>}
          </dd>
        </div>
      </dl>
    </section>
  )
}
