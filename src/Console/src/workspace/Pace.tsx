import { live, useUsual } from '../api/queries'
import type { Session } from '../api/shapes'
import { duration } from '../design/text'
import { useNow } from '../design/Time'
import { formatPosition } from './previews'
import { timesOf } from './times'
import { paceOf } from './usual'
import { UserText } from './UserText'

/** While a run is under way: its bar against the usual duration, and the step that it is at. */
export function Pace({ session }: { session: Session }) {
  const now = useNow()
  const usual = useUsual(session.runbook_id).data
  if (!live(session)) return null
  const step = session.steps.find((s) => s.step_number === session.current_step)
  const { share, beyond } = paceOf(timesOf(session, now).took ?? 0, usual?.ms ?? 0)
  const isKnown = usual?.ms != null && usual.runs > 1
  return (
    <div className="outcome pace">
      {isKnown && (
        <meter
          className={beyond > 0 ? 'late' : ''}
          min={0}
          max={1}
          value={share}
          aria-label="Elapsed time compared with the usual duration"
          title={`Usually ${duration(usual.ms!)} (median of the last ${usual.runs} completed runs)`}
        />
      )}
      <span className="row wrap">
        {step && (
          <span>
            <UserText>{formatPosition(session, step)}</UserText>
          </span>
        )}
        {isKnown && (
          <span className={beyond > 0 ? 'tone-wait' : 'faint'}>
            {beyond > 0 ? `${duration(beyond)} longer than usual` : `usually ${duration(usual.ms!)}`}
          </span>
        )}
      </span>
    </div>
  )
}
