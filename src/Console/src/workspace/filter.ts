import { Kind, type Log } from './log'

/** Which lines are shown. */
export interface Filter {
  step: number | undefined
  stream: 'all' | 'stdout' | 'stderr'
  /** Whether to omit lines such as "Step 4 started". */
  hidesLifecycle?: boolean
  /** Only what this host printed. */
  host?: string | undefined
  /** Only what was there after this event. */
  at?: number | undefined
}

const slice = 50_000

/** The lines of a log that pass a filter, kept up to date by looking at new lines only. */
export class FilteredLog {
  private readonly chosen: number[] = []
  private seen = 0
  readonly log: Log
  readonly filter: Filter
  private readonly whole: boolean

  constructor(log: Log, filter: Filter) {
    this.log = log
    this.filter = filter
    this.whole = filter.step === undefined && filter.stream === 'all' && filter.host === undefined && !filter.hidesLifecycle
  }

  get length(): number {
    const end = this.filter.at === undefined ? this.log.length : this.log.lengthAt(this.filter.at)
    if (this.whole) return end
    for (; this.seen < end; this.seen++) if (this.passes(this.seen)) this.chosen.push(this.seen)
    return this.chosen.length
  }

  /** Which line of the log stands at a row. */
  line(row: number): number {
    return this.whole ? row : this.chosen[row]!
  }

  /** The row at which a line of the log stands; -1 when it is filtered out. */
  row(line: number): number {
    if (this.whole) return line < this.length ? line : -1
    let [low, high] = [0, this.length - 1]
    while (low <= high) {
      const middle = (low + high) >> 1
      const found = this.chosen[middle]!
      if (found === line) return middle
      if (found < line) low = middle + 1
      else high = middle - 1
    }
    return -1
  }

  private passes(line: number): boolean {
    const { step, stream, host } = this.filter
    if (step !== undefined && this.log.step(line) !== step) return false
    if (host !== undefined && this.log.host(line) !== host) return false
    const kind = this.log.kind(line)
    if (kind === Kind.Mark && this.filter.hidesLifecycle) return false
    return stream === 'all' || kind === (stream === 'stderr' ? Kind.Stderr : Kind.Stdout)
  }
}

/** Looks for a text in all rows, some ten thousand at a time, so that typing stays smooth over a million lines. Ends early when asked to. */
export async function search(rows: FilteredLog, text: string, stopped: () => boolean): Promise<number[]> {
  const found: number[] = []
  const wanted = text.toLowerCase()
  const length = rows.length
  for (let from = 0; from < length; from += slice) {
    for (let row = from; row < Math.min(length, from + slice); row++) {
      const line = rows.line(row)
      if (rows.log.text(line).toLowerCase().includes(wanted) || rows.log.host(line).toLowerCase().includes(wanted)) found.push(row)
    }
    await new Promise((resolve) => setTimeout(resolve))
    if (stopped()) return found
  }
  return found
}
