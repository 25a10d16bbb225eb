import { useMemo } from 'react'
import type { Session } from '../api/shapes'
import type { RunCause } from '../api/wire'
import { PersonName } from '../people/names'
import { errorLine, failedStep, hasError, orderOf, plainLine, type Order } from './failure'
import type { SessionStream } from './stream'
import { UserText } from './UserText'

/** The server's account of a failure and its rollback, and who cancelled the run or ordered the rollback. */
export function Outcome({ session, stream }: { session: Session; stream: SessionStream }) {
  const order = orderOf(session, stream.events)
  const { cause, rollback } = session.recap ?? {}
  const cancelled = session.state === 'cancelled'
  return (
    <>
      {cancelled && (
        <>
          <strong>Cancelled</strong>
          <By order={order} />{' '}
        </>
      )}
      {cause && <Failure session={session} cause={cause} stream={stream} />}
      {rollback && <UserText>{rollback}</UserText>}
      {!cancelled && !cause && !rollback && <UserText>{session.detail ?? ''}</UserText>}
      {rollback && order && !cancelled && <> Ordered<By order={order} /></>}
    </>
  )
}

/** Ends a sentence with who ordered it, and why. */
function By({ order }: { order: Order | undefined }) {
  if (!order) return '.'
  return (
    <>
      {' '}
      by <PersonName subject={order.by} />
      {order.words && (
        <>
          : “<UserText>{order.words}</UserText>”
        </>
      )}
      {end(order.words)}
    </>
  )
}

/** People's words may bring their own full stop. */
const end = (words: string | undefined) => (/[.!?]$/.test(words ?? '') ? '' : '.')

function Failure({ session, cause, stream }: { session: Session; cause: RunCause; stream: SessionStream }) {
  const step = failedStep(session)
  // The recap has no output, so the log supplies the error of a command that only exited.
  const words = useMemo(() => {
    if (cause.detail || !step || !hasError(step)) return cause.detail ?? ''
    const line = errorLine(stream.log, step)
    return line < 0 ? '' : plainLine(stream.log.text(line))
  }, [cause, step, stream, stream.version])
  const heading = <strong><UserText>{cause.heading}</UserText></strong>
  if (cause.by) return <>{heading}<By order={{ by: cause.by, words }} />{' '}</>
  return (
    <>
      {heading}
      {words && <>: <UserText>{words}</UserText></>}
      {end(words)}{' '}
    </>
  )
}
