import { useEffect, useRef } from 'react'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'
import type { PlotProps, Series, Shape } from './Plot'

interface Props extends PlotProps {
  height: number
  onPoint: (at: number | null) => void
}

const css = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name).trim()
const font = () => `11px ${css('--font')}`

/** The picture of a plot. It takes the width that it has and the colours of the theme. */
export function PlotCanvas({ times, series, unit, height, scale, onPoint }: Props) {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const shapes = series.map((s) => `${s.shape} ${s.tone}`).join()
  // The newest functions without a new picture for each.
  const now = useRef({ unit, onPoint })
  now.current = { unit, onPoint }
  const data = [times, ...series.map((s) => s.values)] as uPlot.AlignedData
  useEffect(() => {
    const element = place.current!
    const options = optionsOf(series, scale, (v) => now.current.unit(v), (at) => now.current.onPoint(at))
    const made = new uPlot({ ...options, width: Math.max(100, element.clientWidth), height }, data, element)
    plot.current = made
    const size = new ResizeObserver(() => made.setSize({ width: Math.max(100, element.clientWidth), height }))
    size.observe(element)
    const theme = new MutationObserver(() => made.redraw(false, true))
    theme.observe(document.documentElement, { attributeFilter: ['data-theme'] })
    return () => {
      size.disconnect()
      theme.disconnect()
      made.destroy()
    }
  }, [shapes, height, scale])
  useEffect(() => plot.current?.setData(data), [times, series])
  return <div ref={place} />
}

function optionsOf(
  series: readonly Series[],
  scale: PlotProps['scale'],
  unit: (value: number) => string,
  onPoint: (at: number | null) => void,
): Omit<uPlot.Options, 'width' | 'height'> {
  // Marks and bars stand at their time, with half of them to its left.
  const isPadded = series.some((s) => !['area', 'dashes'].includes(s.shape))
  const axis = { font: font(), stroke: () => css('--text-3'), grid: { stroke: () => css('--line'), width: 1 }, ticks: { show: false } }
  return {
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { range: (_, min, max) => (isPadded ? [min - (max - min || day) * 0.02, max + (max - min || day) * 0.02] : [min, max]) },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.08)] },
    },
    axes: [
      { ...axis, size: 26, space: 70, values: (_, splits, __, ___, step) => splits.map((at) => timeText(at, step)) },
      {
        ...axis,
        size: scale === 'whole' ? 34 : 76,
        ...(scale === 'whole' ? { incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000] } : {}),
        values: (_, splits) => splits.map((v) => (v === null ? '' : unit(v))),
      },
    ],
    series: [
      {},
      ...series.map((s) => ({
        stroke: () => css(`--${s.tone}`),
        width: 1.7,
        points: { show: false },
        ...(s.shape === 'area' || s.shape === 'boxes' ? { fill: () => css(`--${s.tone}-ground`) } : {}),
        ...(s.shape === 'bars' ? { fill: () => css(`--${s.tone}`) } : {}),
        ...(s.shape === 'dashes' ? { dash: [5, 4] } : {}),
        ...pathsOf(s.shape),
      })),
    ],
    hooks: { setCursor: [(u) => onPoint(u.cursor.idx ?? null)] },
  }
}

function pathsOf(shape: Shape): Pick<uPlot.Series, 'paths'> {
  if (shape === 'boxes' || shape === 'bars') return { paths: uPlot.paths.bars!({ size: [shape === 'boxes' ? 0.8 : 0.4, 40] }) }
  const mark = marks[shape]
  return mark ? { paths: (u, s) => marksAt(u, s, mark) } : { paths: uPlot.paths.stepped!({ align: 1 }) }
}

type Mark = (path: Path2D, x: number, y: number, r: number) => void

const marks: Partial<Record<Shape, Mark>> = {
  circles: (path, x, y, r) => {
    path.moveTo(x + r, y)
    path.arc(x, y, r, 0, 2 * Math.PI)
  },
  squares: (path, x, y, r) => path.rect(x - r, y - r, 2 * r, 2 * r),
  crosses: (path, x, y, r) => {
    path.moveTo(x - r, y - r)
    path.lineTo(x + r, y + r)
    path.moveTo(x + r, y - r)
    path.lineTo(x - r, y + r)
  },
}

function marksAt(u: uPlot, index: number, mark: Mark): uPlot.Series.Paths {
  const path = new Path2D()
  u.data[index]!.forEach((value, at) => {
    if (value != null) mark(path, u.valToPos(u.data[0][at]!, 'x', true), u.valToPos(value, 'y', true), 3.2 * uPlot.pxRatio)
  })
  return { stroke: path, fill: null }
}

const day = 24 * 3600
const date = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })
const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' })

/** A tick of the time axis; between midnights the hour says more than the date. */
function timeText(at: number, step: number): string {
  const moment = new Date(at * 1000)
  return step >= day || (moment.getHours() === 0 && moment.getMinutes() === 0) ? date.format(moment) : clock.format(moment)
}
