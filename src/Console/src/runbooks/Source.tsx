import { useMemo } from 'react'
import type { RunbookText } from '../api/shapes'
import { Visible } from '../design/Command'
import { diff, type DiffLine } from './diff'

/** A version's text with its line numbers. */
export function Source({ text }: { text: string }) {
  return text
    .replace(/\n$/, '')
    .split('\n')
    .map((line, n) => (
      <div key={n} className="source-line">
        <span className="source-number">{n + 1}</span>
        <span>
          <Visible>{line}</Visible>
        </span>
      </div>
    ))
}

const marks = { same: ' ', added: '+', removed: '−' }

/** What was changed between two versions, line by line. */
export function Difference({ before, after }: { before: RunbookText; after: RunbookText }) {
  const lines = useMemo(() => diff(before.source, after.source), [before, after])
  if (lines.every((l) => l.kind === 'same')) return <p className="empty">These versions are identical.</p>
  return lines.map((line, n) => <DifferentLine key={n} line={line} />)
}

export const DifferentLine = ({ line }: { line: DiffLine }) => (
  <div className={`source-line ${line.kind}`}>
    <span className="source-number">{line.before}</span>
    <span className="source-number">{line.after}</span>
    <span className="source-mark">{marks[line.kind]}</span>
    <span>
      <Visible>{line.text}</Visible>
    </span>
  </div>
)
