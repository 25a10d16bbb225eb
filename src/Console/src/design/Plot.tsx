import { lazy, Suspense, useState } from 'react'
import { patiently } from '../api/connection'
import type { Tone } from './states'
import './plot.css'

/** How values are drawn. Each differs in shape, not in colour alone. */
export type Shape = 'dashes' | 'area' | 'boxes' | 'bars' | 'circles' | 'crosses' | 'squares'

export interface Series {
  label: string
  shape: Shape
  tone: Tone
  /** One for each time; null where there is none. */
  values: (number | null)[]
}

export interface PlotProps {
  /** What a screen reader says in place of the picture. */
  summary: string
  /** Unix seconds, ascending. */
  times: number[]
  series: readonly Series[]
  /** A value as a text, for the axis. */
  unit: (value: number) => string
  /** What the pointer is on, in words. */
  read: (at: number) => React.ReactNode
  height?: number
  /** `whole` for numbers of things. */
  scale?: 'whole' | undefined
}

const Canvas = lazy(() => patiently(() => import('./PlotCanvas')).then((m) => ({ default: m.PlotCanvas })))

/** Values over time, with what they are called and what the pointer is on. The library comes with the first plot that is shown. */
export function Plot({ height = 170, ...props }: PlotProps) {
  const [at, setAt] = useState<number | null>(null)
  return (
    <figure className="plot" aria-label={props.summary}>
      <figcaption>
        {props.series.map((s) => (
          <span key={s.label} className={`row small tone-${s.tone}`}>
            <Sample shape={s.shape} /> {s.label}
          </span>
        ))}
        <span className="plot-read small muted">{at !== null && at < props.times.length && props.read(at)}</span>
      </figcaption>
      <div className="plot-canvas" style={{ height }} aria-hidden="true">
        <Suspense>
          <Canvas {...props} height={height} onPoint={setAt} />
        </Suspense>
      </div>
    </figure>
  )
}

const samples: Record<Shape, string> = {
  dashes: 'M1 6h4M7 6h4M13 6h2',
  area: 'M1 11V5l5-2 5 3 4-3v8zM1 11h14',
  boxes: 'M4 11V2h8v9',
  bars: 'M3 11V5M8 11V2M13 11V7',
  circles: 'M8 2.500a3.500 3.500 0 1 0 0 7 3.500 3.500 0 0 0 0-7',
  crosses: 'M5 3l6 6M11 3 5 9',
  squares: 'M5 3h6v6H5z',
}

function Sample({ shape }: { shape: Shape }) {
  return (
    <svg viewBox="0 0 16 12" width="16" height="12" fill="none" stroke="currentColor" strokeWidth={shape === 'bars' ? 3 : 1.7} aria-hidden="true">
      <path d={samples[shape]} />
    </svg>
  )
}
