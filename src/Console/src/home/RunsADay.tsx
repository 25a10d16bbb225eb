import { useNavigate } from '@tanstack/react-router'
import { useMemo } from 'react'
import { useNow } from '../design/Time'
import { dayEdges, midnight, rangeFilter } from '../statistics/bars'
import { RunBars } from '../statistics/RunBars'

const days = 14

/** How operations went: runs of each day by their result. A day, or several, lead to their runs. */
export function RunsADay() {
  const navigate = useNavigate()
  const today = midnight(useNow())
  const edges = useMemo(() => dayEdges(today, days), [today])
  return (
    <section className="panel" aria-label="Runs per day">
      <header>
        <h2 className="grow">Runs per day</h2>
        <span className="small muted">last {days} days</span>
      </header>
      <div className="inside">
        <RunBars
          label={`Runs per day over the last ${days} days`}
          edges={edges}
          onRange={(from, to) => void navigate({ to: '/executions', search: rangeFilter(from, to) })}
        />
      </div>
    </section>
  )
}
