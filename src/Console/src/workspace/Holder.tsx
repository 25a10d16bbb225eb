import { Link } from '@tanstack/react-router'
import { usePaused, useSession } from '../api/queries'
import type { TargetLockView } from '../api/wire'
import { lookOf, sessionLooks } from '../design/states'
import { Elapsed } from '../design/Time'
import { formatRunName } from '../executions/profiles'
import { UserText } from './UserText'

/** Leads to the run that has to end, or to go on, first. */
export function OpenHolder({ lock, look = '' }: { lock: TargetLockView; look?: string }) {
  const holder = useSession(lock.held_by_session).data
  return (
    <Link to="/executions/$id" params={{ id: String(lock.held_by_session) }} className={`button small ${look}`}>
      <span>
        Open <UserText>{holder ? formatRunName(holder) : `run ${lock.held_by_session}`}</UserText>
      </span>
    </Link>
  )
}

/** What a run waits for that another one has, and what that one waits for itself. */
export function Holder({ lock }: { lock: TargetLockView }) {
  const holder = useSession(lock.held_by_session).data
  const paused = usePaused(holder).data
  return (
    <>
      Waiting for <UserText>{holder ? formatRunName(holder) : `run ${lock.held_by_session}`}</UserText>, which holds the lock on{' '}
      <UserText>{lock.target.replace(/^host:/, '')}</UserText>
      {holder?.state === 'paused' && paused && (
        <>
          {' '}
          and has been paused for <Elapsed from={paused.at} rough />
        </>
      )}
      {holder && holder.state !== 'paused' && ` and is ${lookOf(sessionLooks, holder.state).word.toLowerCase()}`}
      {paused?.words && (
        <>
          : <UserText>{paused.words}</UserText>
        </>
      )}
    </>
  )
}
