import type { QueryOf } from '../api/request'
import { Histogram } from '../design/Histogram'
import { rangeText, ticksOf } from './bars'
import { useBars } from './useBars'

interface Props {
  label: string
  edges: readonly number[]
  filters?: QueryOf<'/api/v1/executions/histogram'>
  onRange: (from: number, to: number) => void
}

/** Runs over time, by how they ended; a range of it leads to these runs. */
export function RunBars({ label, edges, filters, onRange }: Props) {
  const { bars, countedSince, error } = useBars(edges, filters)
  return (
    <>
      {bars ? (
        <Histogram label={label} bars={bars} when={rangeText} ticks={ticksOf(edges)} onRange={onRange} />
      ) : (
        <p className="histogram-lane faint">{error ? 'Could not load run counts.' : 'Loading…'}</p>
      )}
      {countedSince !== undefined && <p className="small muted">There are too many runs in this time range to count. Counts are complete only from {rangeText(countedSince, countedSince)} onward.</p>}
    </>
  )
}
