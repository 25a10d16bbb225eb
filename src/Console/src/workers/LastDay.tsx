import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { get } from '../api/request'
import type { CapacityHistory } from '../api/wire'
import { Plot, type Series } from '../design/Plot'
import { count } from '../design/text'
import { timeline } from './timeline'

/** How busy the workers were within a day, and the last failure on each. */
export const useWorkerHistory = () =>
  useQuery({ queryKey: ['worker-history'], queryFn: ({ signal }) => get('/api/v1/worker-history', { signal }) })

/** Slots in use and sessions in the queue over 24 hours: whether there are enough workers. */
export function LastDay({ history }: { history: CapacityHistory }) {
  const plot = useMemo(() => {
    const samples = timeline(history.samples)
    const slots: Series[] = [
      { label: 'In use', shape: 'area', tone: 'run', values: samples.map((s) => s.used) },
      { label: 'Total slots', shape: 'dashes', tone: 'calm', values: samples.map((s) => s.slots) },
    ]
    const queue: Series[] = [{ label: 'Queued runs', shape: 'area', tone: 'wait', values: samples.map((s) => s.queued) }]
    return { samples, times: samples.map((s) => s.at), slots, queue }
  }, [history])
  const most = Math.max(0, ...history.samples.map((s) => s.queued))
  const at = (n: number) => new Date(plot.samples[n]!.at * 1000).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })
  const read = (n: number, text: (s: (typeof plot.samples)[number]) => string) => `${at(n)}: ${plot.samples[n]!.slots === null ? 'no data' : text(plot.samples[n]!)}`
  return (
    <div className="worker-history">
      <section className="panel" aria-label="Slots in use">
        <header>
          <h2 className="grow">Slots in use</h2>
          <span className="small muted">last 24 hours</span>
        </header>
        <div className="inside">
          <Plot times={plot.times} series={plot.slots} summary="Slots in use over the last 24 hours" unit={String} scale="whole" read={(n) => read(n, (s) => `${s.used} of ${s.slots}`)} height={130} />
        </div>
      </section>
      <section className="panel" aria-label="Queue">
        <header>
          <h2 className="grow">Queue</h2>
          <span className="small muted">{most === 0 ? 'no runs were queued' : `peak: ${most.toLocaleString('en')}`}</span>
        </header>
        <div className="inside">
          <Plot times={plot.times} series={plot.queue} summary="Queued runs over the last 24 hours" unit={String} scale="whole" read={(n) => read(n, (s) => count(s.queued ?? 0, 'run'))} height={130} />
        </div>
      </section>
    </div>
  )
}
