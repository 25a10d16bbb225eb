import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'
import type { CountQuery } from '../api/queries'
import { useNow } from '../design/Time'
import { edgesOf, midnight, rangeFilter } from '../statistics/bars'
import { RunBars } from '../statistics/RunBars'

const route = getRouteApi('/executions')
const days = 14

/** The runs of the list over time: of the time that is chosen, else of the last two weeks. What is dragged becomes the filter. */
export function TimeRange({ query: { since, until, ...filters }, state }: { query: CountQuery; state: string | undefined }) {
  const { when } = route.useSearch()
  const navigate = route.useNavigate()
  const today = midnight(useNow())
  const edges = useMemo(() => {
    const to = until ? Date.parse(until) : midnight(today, 1)
    return edgesOf(Math.min(to - 60_000, since ? Date.parse(since) : midnight(to - 1, 1 - days)), to)
  }, [since, until, today])
  return (
    <section className="panel inside time-range" aria-label="Runs over time">
      <RunBars
        label="Select a period"
        edges={edges}
        filters={{ ...filters, state }}
        onRange={(from, to) => void navigate({ search: (s) => ({ ...s, ...rangeFilter(from, to) }) })}
      />
      {when && (
        <button type="button" className="link small" onClick={() => void navigate({ search: (s) => ({ ...s, when: undefined, from: undefined, to: undefined }) })}>
          Clear time range
        </button>
      )}
    </section>
  )
}
