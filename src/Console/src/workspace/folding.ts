import type { FilteredLog } from './filter'
import { Kind } from './log'

/** Consecutive lines of one step or of its rollback. */
export interface Section {
  key: string
  step: number
  isRollback: boolean
  /** The section's range in the filtered log. */
  start: number
  length: number
}

/** Splits a growing log into sections, reading each line once. */
export class SectionIndex {
  private readonly sections: Section[] = []
  private indexed = 0
  readonly lines: FilteredLog

  constructor(lines: FilteredLog) {
    this.lines = lines
  }

  update(): readonly Section[] {
    const { log, length } = this.lines
    for (; this.indexed < length; this.indexed++) {
      const line = this.lines.line(this.indexed)
      const step = log.step(line)
      const isRollback = log.isRollback(line)
      const last = this.sections.at(-1)
      const isRunEvent = step === 0 && log.kind(line) === Kind.Mark
      if (last && (isRunEvent || (last.step === step && last.isRollback === isRollback))) last.length++
      else this.sections.push({ key: `${step}/${isRollback}`, step, isRollback, start: this.indexed, length: 1 })
    }
    return this.sections
  }
}

export interface FoldedRow {
  section: Section
  isOpen: boolean
  /** The position in the filtered log, or undefined for the section's heading. */
  position: number | undefined
}

/** The visible rows of a log: each section's heading, followed by its lines if it is open. */
export class FoldedLog {
  private readonly headings: { row: number; section: Section; isOpen: boolean }[] = []
  readonly length: number = 0

  constructor(sections: readonly Section[], shouldOpen: (section: Section) => boolean) {
    for (const section of sections) {
      const isOpen = shouldOpen(section)
      this.headings.push({ row: this.length, section, isOpen })
      this.length += 1 + (isOpen ? section.length : 0)
    }
  }

  getRow(row: number): FoldedRow {
    const { row: first, section, isOpen } = this.headings.findLast((heading) => heading.row <= row)!
    return { section, isOpen, position: row === first ? undefined : section.start + row - first - 1 }
  }

  /** Returns the row of a position in the filtered log, or its heading if the section is closed. Returns -1 for no position. */
  findRow(position: number): number {
    const heading = this.headings.findLast(({ section }) => section.start <= position)
    if (!heading) return -1
    return heading.isOpen ? heading.row + 1 + position - heading.section.start : heading.row
  }
}
