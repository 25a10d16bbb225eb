import { beyondExit } from '../api/phraseFallback'
import { asSentence } from '../api/request'
import type { Session } from '../api/shapes'
import { plain, sentence } from '../design/states'
import { failureText, plainLine } from '../workspace/failure'
import { UserText } from '../workspace/UserText'

/** Where a run of a list failed, and its last words, as the list's item tells them. */
export function LastWords({ session }: { session: Session }) {
  const { failure } = session
  const words = plainLine(beyondExit(failure?.detail) ?? session.detail ?? '')
  // The detail of a rollback already says what the reason would say.
  if (!failure && session.reason === 'rolled_back' && words) return <span className="two-lines small muted"><UserText>{asSentence(words)}</UserText></span>
  return (
    <span className="two-lines small tone-bad" title={words || undefined}>
      {failure ? (
        <>
          Step {failure.step_number} (<UserText>{failure.name}</UserText>), {failureText(failure)}
        </>
      ) : (
        sentence(plain(session.reason ?? 'failed'))
      )}
      {words && (
        <>
          : <UserText>{words}</UserText>
        </>
      )}
    </span>
  )
}
