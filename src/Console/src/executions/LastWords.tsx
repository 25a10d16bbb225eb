import { asSentence } from '../api/request'
import type { Session } from '../api/shapes'
import { formatCause } from '../workspace/failure'
import { UserText } from '../workspace/UserText'

/** Where a run of a list failed, and its last words, as the list's item tells them. */
export function LastWords({ session }: { session: Session }) {
  const words = formatCause(session)
  if (!words) return null
  // A rollback that a person ordered has no cause.
  if (!session.recap?.cause) return <span className="two-lines small muted"><UserText>{asSentence(words)}</UserText></span>
  return <span className="two-lines small tone-bad" title={words}><UserText>{words}</UserText></span>
}
