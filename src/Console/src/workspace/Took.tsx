import { useNow } from '../design/Time'
import { duration, roughly } from '../design/text'
import type { Session } from '../api/shapes'
import { timesOf } from './times'

/** Shorter waits are part of any run. */
const noted = 2000

/** How long a run took: "42ms, after 1m 10s in the queue". */
export function Took({ session, then, brief }: { session: Session; /** A past moment that is shown. */ then?: string | undefined; /** Without the wait. */ brief?: boolean }) {
  const now = useNow()
  const { took, waited, forPeople } = timesOf(session, then ? Date.parse(then) : now)
  const where = forPeople ? 'of waiting' : 'in the queue'
  if (took === undefined) return <span className="nowrap">{brief ? '–' : `${roughly(waited)} ${where}`}</span>
  return (
    <span className="nowrap" title={brief && waited >= noted ? `after ${duration(waited)} ${where}` : undefined}>
      {duration(took)}
      {!brief && waited >= noted && <span className="faint">, after {duration(waited)} {where}</span>}
    </span>
  )
}
