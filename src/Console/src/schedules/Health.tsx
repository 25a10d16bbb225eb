import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { getBriefRun } from '../api/brief'
import { live } from '../api/queries'
import type { Schedule, ScheduleRun } from '../api/wire'
import { Icon } from '../design/Icon'
import { Note } from '../design/Mark'
import { Panel } from '../design/Panel'
import { lookOf, sessionLooks } from '../design/states'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { formatCause } from '../workspace/failure'
import { UserText } from '../workspace/UserText'
import { Outlook } from './Outlook'

const maxResults = 12

/** A schedule's latest results, what is blocking it, and who is notified. `history` starts with the newest entry. */
export function Health({ schedule, history }: { schedule: Schedule; history: readonly ScheduleRun[] }): ReactNode {
  const runs = history.filter((entry) => entry.outcome === 'started' && entry.state).slice(0, maxResults)
  const completed = runs.filter((run) => run.state === 'completed').length
  // Skipped times can push the blocking run out of the history, but they name it too.
  const latestId = history.find((entry) => entry.session_id !== null)?.session_id
  return (
    <Panel title="Health">
      <div className="inside stack">
        <div className="row wrap">
          <strong>{runs.length === 0 ? 'No recent runs' : `${completed} of ${count(runs.length, 'recent run')} completed`}</strong>
          {runs.toReversed().map((run) => <ResultLink key={run.session_id} run={run} />)}
          {runs[0] && <span className="small muted">latest <Ago at={runs[0].at} /></span>}
        </div>
        {schedule.blocked && (
          <Note tone="bad" icon="failed">
            <strong>Blocked.</strong> <UserText>{`${schedule.blocked.reason} ${schedule.blocked.remedy}`}</UserText>
          </Note>
        )}
        {schedule.paused && (
          <Note tone="hold" icon="paused">
            <strong>Paused.</strong> No runs start until someone resumes the schedule.
          </Note>
        )}
        {history[0]?.outcome === 'refused' && (
          <Note tone="bad" icon="failed">
            <strong>The last run was denied.</strong> <UserText>{history[0].detail ?? ''}</UserText>
          </Note>
        )}
        {latestId != null && <LatestRun id={latestId} />}
        {schedule.outlook && <Outlook outlook={schedule.outlook} schedule={schedule.name} canLeave />}
      </div>
    </Panel>
  )
}

function ResultLink({ run }: { run: ScheduleRun }) {
  const look = lookOf(sessionLooks, run.state!)
  const label = `Run ${run.session_id}: ${look.word.toLowerCase()}`
  return (
    <Link to="/executions/$id" params={{ id: String(run.session_id) }} className={`chip result-link tone-${look.tone}`} aria-label={label} title={label}>
      <Icon name={look.icon} />
    </Link>
  )
}

function LatestRun({ id }: { id: number }) {
  const run = useQuery({ queryKey: ['sessions', 'scheduled', id], queryFn: ({ signal }) => getBriefRun(id, signal) }).data
  if (!run || (!live(run) && run.state !== 'failed')) return null
  const look = lookOf(sessionLooks, run.state)
  const link = <Link to="/executions/$id" params={{ id: String(id) }}>Run {id}</Link>
  return (
    <Note tone={look.tone} icon={look.icon}>
      <strong>{link} {live(run) ? `is ${look.word.toLowerCase()}. Later runs are skipped until it ends.` : 'failed.'}</strong>{' '}
      {run.recap?.cause && <UserText>{formatCause(run)}</UserText>}
    </Note>
  )
}
