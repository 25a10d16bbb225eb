import { Fragment, useMemo } from 'react'
import { diff } from '../runbooks/diff'
import { DifferentLine } from '../runbooks/Source'
import { around } from './around'

/** What differs between two texts, with a few lines around each place. */
export function Changes({ before, after }: { before: string; after: string }) {
  const parts = useMemo(() => around(diff(before, after)), [before, after])
  if (parts.length === 0) return <p className="muted small">No changes from the active policy.</p>
  return (
    <div className="source proposal-source" tabIndex={0} role="region" aria-label="Changes">
      {parts.map((part, n) => (
        <Fragment key={part[0]!.before ?? `+${part[0]!.after}`}>
          {n > 0 && <div className="source-line faint">⋯</div>}
          {part.map((line, at) => (
            <DifferentLine key={at} line={line} />
          ))}
        </Fragment>
      ))}
    </div>
  )
}
