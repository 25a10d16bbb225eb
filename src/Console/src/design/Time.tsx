import { useSyncExternalStore } from 'react'
import { countdown, duration, roughly } from './text'

// One timer for every clock on the page, so that they turn over together.
const watchers = new Set<() => void>()
let now = Date.now()
let timer: ReturnType<typeof setInterval> | undefined

function watch(changed: () => void) {
  watchers.add(changed)
  timer ??= setInterval(() => {
    now = Date.now()
    for (const one of watchers) one()
  }, 1000)
  return () => {
    watchers.delete(changed)
    if (watchers.size > 0) return
    clearInterval(timer)
    timer = undefined
  }
}

/** The time, to the second or to so many milliseconds: who needs it seldom is drawn seldom. */
export const useNow = (to = 1): number => useSyncExternalStore(watch, () => now - (now % to))

const full = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })

export function Ago({ at }: { at: string | null | undefined }) {
  const time = useNow()
  if (!at) return <span className="faint">never</span>
  const ms = time - Date.parse(at)
  return (
    <time dateTime={at} title={full.format(new Date(at))} className="nowrap">
      {ms < 5000 ? 'just now' : `${roughly(ms)} ago`}
    </time>
  )
}

interface Stretch {
  from: string
  /** Absent while it goes on. */
  to?: string | null | undefined
  /** To the minute. */
  rough?: boolean
}

export function Elapsed({ from, to, rough }: Stretch) {
  const time = useNow()
  const ms = Math.max(0, (to ? Date.parse(to) : time) - Date.parse(from))
  return <span className="nowrap">{rough ? roughly(ms) : duration(ms)}</span>
}

export function Countdown({ to }: { to: string }) {
  const time = useNow()
  return <span className="nowrap">{countdown((Date.parse(to) - time) / 1000)}</span>
}

/** The time of day with milliseconds, as logs show it. */
export function timeOfDay(at: string | number): string {
  const date = new Date(at)
  const two = (n: number) => String(n).padStart(2, '0')
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${String(date.getMilliseconds()).padStart(3, '0')}`
}
